// A table that sorts, filters and refreshes in place: rows and cells are kept and only what changed is written, so that a
// thousand rows stay smooth and a selection is not lost under the reader's hand.

import {make, setText, setName} from './dom.js';
import {counted, isNumber, natural} from './format.js';
import {downloadCSV} from './components/csv.js';

const rowsAtOnce = 200;

/**
 * Columns are described in components/columns.js. `value` is what is sorted by (the text when absent), `paint` replaces the
 * writing of the text.
 */
export class DataTable {
  #table; #body; #columns; #key; #rows = []; #elements = new Map(); #limit; #more; #footer; #onSort; #headers; #empty;

  /** `sort`: `{column, isDescending}`; `key(row)` tells rows apart; `empty()` makes what is shown instead of no rows. */
  constructor(place, {label, columns, key, sort, onSort = () => {}, empty = () => null, limit = rowsAtOnce}) {
    this.#columns = columns.filter(column => column.only !== 'csv');
    this.#limit = limit;
    this.#key = key;
    this.sort = sort;
    this.#onSort = onSort;
    this.#empty = {make: empty, place: make('div', {})};
    this.#headers = this.#columns.map((column, index) => this.#header(column, index));
    this.#body = make('tbody');
    this.#table = make('table', {}, make('caption', {class: 'silent'}, label),
      make('thead', {}, make('tr', {}, this.#headers)), this.#body);
    this.#more = make('button', {type: 'button', class: 'link', hidden: true, onclick: () => {
      this.#limit += Math.min(5 * rowsAtOnce, 10 * limit);
      this.show(this.#rows);
    }});
    this.#footer = make('div', {class: 'table-footer', hidden: true}, this.#more, make('button', {
      type: 'button', class: 'link csv', 'aria-label': `Download ${label} as CSV`, onclick: () => downloadCSV(label, columns, this.#sorted(this.#rows))}, 'CSV'));
    place.replaceChildren(make('div', {class: 'scroll', tabindex: 0, role: 'group', 'aria-label': label}, this.#table), this.#footer, this.#empty.place);
  }

  #header(column, index) {
    const cell = make('th', {scope: 'col', class: column.isNumber ? 'number' : null, 'data-only': column.only});
    if (column.isFixed) {
      cell.append(column.title);
      return cell;
    }
    cell.append(make('button', {type: 'button', onclick: () => {
      const isSame = this.sort?.column === index;
      this.sort = {column: index, isDescending: isSame ? !this.sort.isDescending : Boolean(column.isNumber)};
      this.#onSort(this.sort);
      this.show(this.#rows);
    }}, column.title));
    return cell;
  }

  show(rows) {
    this.#rows = rows;
    const sorted = this.#sorted(rows);
    const shown = sorted.slice(0, this.#limit);
    const kept = new Map();
    for (const row of shown) {
      const key = this.#key(row);
      if (kept.has(key)) continue;
      const element = this.#elements.get(key) ?? this.#newRow();
      element.classList.remove('gone');
      this.#paint(element, row);
      kept.set(key, element);
    }
    this.#arrange(kept);
    this.#more.hidden = sorted.length <= this.#limit;
    setText(this.#more, counted(sorted.length - shown.length, 'more row'));
    this.#headers.forEach((cell, index) => {
      const isSorted = this.sort?.column === index;
      if (isSorted) cell.setAttribute('aria-sort', this.sort.isDescending ? 'descending' : 'ascending');
      else cell.removeAttribute('aria-sort');
    });
    const isEmpty = rows.length === 0;
    const notice = isEmpty ? this.#empty.make() : null;
    this.#table.parentElement.hidden = notice !== null && this.#elements.size === 0;
    this.#footer.hidden = rows.length < 2;
    if (!notice?.isEqualNode(this.#empty.place.firstChild)) this.#empty.place.replaceChildren(...[notice].filter(Boolean));
  }

  /** Puts the rows in order. Moving or removing an element ends its focus, so the others move around the focused row. */
  #arrange(wanted) {
    const focused = [...this.#elements.values()].find(element => element.contains(document.activeElement));
    for (const [key, element] of this.#elements) {
      if (wanted.has(key)) continue;
      if (element === focused && document.activeElement.matches(':focus-visible')) wanted.set(key, element).get(key).classList.add('gone');
      else element.remove();
    }
    let before = null;
    for (const element of wanted.values()) {
      const next = () => before ? before.nextSibling : this.#body.firstChild;
      if (element === focused) while (next() !== element) this.#body.append(next());
      else if (next() !== element) this.#body.insertBefore(element, next());
      before = element;
    }
    this.#elements = wanted;
  }

  #newRow() {
    return make('tr', {}, this.#columns.map(column => make('td', {class: column.isNumber ? 'number' : null, 'data-only': column.only, 'data-title': column.title})));
  }

  #paint(element, row) {
    this.#columns.forEach((column, index) => {
      const cell = element.cells[index];
      if (column.paint) column.paint(cell, row);
      else setText(cell, column.text(row));
    });
  }

  /** Absent values last, whichever way it is sorted. */
  #sorted(rows) {
    if (!this.sort) return rows;
    const column = this.#columns[this.sort.column];
    const value = column?.value ?? column?.text;
    if (!value) return rows;
    const sign = this.sort.isDescending ? -1 : 1;
    const isAbsent = item => item === null || item === undefined || item === '' || Number.isNaN(item);
    return rows.map(row => [value(row), row]).sort(([a], [b]) => {
      if (isAbsent(a) || isAbsent(b)) return isAbsent(a) - isAbsent(b);
      return sign * (isNumber(a) && isNumber(b) ? a - b : natural.compare(String(a), String(b)));
    }).map(([, row]) => row);
  }
}

/** A column with a text from outside. */
export function named(title, text) {
  return {title, text, paint(cell, row) {
    if (!cell.firstChild) cell.append(make('bdi', {class: 'name'}));
    setName(cell.firstChild, text(row));
  }};
}
