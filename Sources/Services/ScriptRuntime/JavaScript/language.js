// Two extensions of old Mozilla engines that applications use and no current engine knows: `for each (x in list)`, and
// functions whose body is one expression, `function(a, b) a - b`. Both are rewritten in place, so that lines keep their
// numbers.
((weir) => {
  'use strict';

  // Comments, strings, templates without substitutions inside, words, numbers, and single characters.
  const token =
    /\/\/[^\n]*|\/\*[^]*?\*\/|"(?:[^"\\\n]|\\[^])*"|'(?:[^'\\\n]|\\[^])*'|`(?:[^`\\]|\\[^])*`|[\w$\u0080-\uffff]+|\s+|[^]/g;
  const expression = /\/(?:[^\/\\\[\n]|\\.|\[(?:[^\]\\\n]|\\.)*\])+\/[a-z]*/y;
  const endsValue = /^(?:[\w$\u0080-\uffff]+|[)\]}"'`].*)$/s;
  const beforeExpression = /^(?:return|typeof|case|in|of|delete|void|throw|new|else|do|instanceof)$/;

  /** The source as tokens. What follows the last one that is neither blank nor comment says whether `/` divides. */
  const split = (source) => {
    const tokens = [];
    let last = '', position = 0;
    while (position < source.length) {
      token.lastIndex = expression.lastIndex = position;
      let text = token.exec(source)[0];
      if (text === '/' && !(endsValue.test(last) && !beforeExpression.test(last))) {
        const found = expression.exec(source);
        if (found) text = found[0];
      }
      const isBlank = /^(?:\s|\/\/|\/\*)/.test(text);
      tokens.push({ text, isBlank });
      if (!isBlank) last = text;
      position += text.length;
    }
    return tokens;
  };

  const next = (tokens, index) => {
    do index += 1; while (index < tokens.length && tokens[index].isBlank);
    return index;
  };

  /** The index of the bracket that closes the one at `index`. */
  const closing = (tokens, index) => {
    let depth = 0;
    for (; index < tokens.length; index += 1) {
      if (/^[(\[{]$/.test(tokens[index].text)) depth += 1;
      if (/^[)\]}]$/.test(tokens[index].text)) depth -= 1;
      if (depth === 0) return index;
    }
    return index;
  };

  const rewriteLoop = (tokens, each) => {
    const open = next(tokens, each), close = closing(tokens, open);
    let depth = 0;
    for (let index = open; index < close; index += 1) {
      const text = tokens[index].text;
      if (/^[(\[{]$/.test(text)) depth += 1;
      if (/^[)\]}]$/.test(text)) depth -= 1;
      if (text === 'in' && depth === 1) {
        tokens[each].text = '';
        tokens[index].text = 'of $each(';
        tokens[close].text = '))';
        return;
      }
    }
  };

  const rewriteFunction = (tokens, start) => {
    const open = next(tokens, start);
    if (tokens[open] === undefined || tokens[open].text !== '(') return;
    const close = closing(tokens, open), body = next(tokens, close);
    if (tokens[body] === undefined || tokens[body].text === '{') return;
    tokens[start].text = '';
    tokens[close].text = ') =>';
  };

  /** The program without the two extensions. */
  weir.modernised = (source) => {
    const tokens = split(source);
    let last = '';
    for (let index = 0; index < tokens.length; index += 1) {
      const { text, isBlank } = tokens[index], isMember = last === '.';
      if (!isBlank) last = text;
      if (isMember) continue;
      if (text === 'function') rewriteFunction(tokens, index);
      const each = text === 'for' ? next(tokens, index) : tokens.length;
      if (each < tokens.length && tokens[each].text === 'each') rewriteLoop(tokens, each);
    }
    return tokens.map((token) => token.text).join('');
  };

  /** What `for each` goes through: the values of an object, nothing for null. */
  Object.defineProperty(globalThis, '$each', {
    value: (object) => object == null ? [] : Object.values(Object(object)),
  });
})(weir);
