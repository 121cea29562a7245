// Puts the functions into the global scope, as ordinary properties: scripts use some of their names for variables of
// their own.
((weir) => {
  'use strict';
  const logAt = (level) => (...values) => weir.log(level, ...values);
  globalThis.console = {
    debug: logAt('debug'),
    log: logAt('info'),
    info: logAt('info'),
    warn: logAt('warning'),
    error: logAt('error'),
  };

  /** Runs the script. `// wrapglobals: rt` in its first lines asks for the functions as members of `rt`. */
  weir.start = (file) => {
    const wrap = /^\s*\/\/\s*wrapglobals:\s*([\w$]+)/m.exec(weir.native('read', file).slice(0, 4096));
    if (wrap) globalThis[wrap[1]] = weir.functions;
    else Object.assign(globalThis, weir.functions);
    weir.run(file);
  };
  weir.receiveFirst = (what, ...values) => {
    try {
      return what === 'start' ? weir.start(...values) : weir.receive(what, ...values);
    } finally {
      weir.flush();
    }
  };
})(weir);
