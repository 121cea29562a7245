// The last minutes of several series, in the form that the method `chart` of pages draws: {maxPoints, times, trends}.

function makeTrend(maxPoints) {
  const times = [], trends = {};
  return {
    /** `values`: a number or an object of numbers for each series; a series that is missing has a gap. */
    add(time, values) {
      for (const name of Object.keys(values)) trends[name] = trends[name] || times.map(() => null);
      times.push(time);
      for (const name of Object.keys(trends)) trends[name].push(name in values ? values[name] : null);
      if (times.length > maxPoints) [times, ...Object.values(trends)].forEach((list) => list.shift());
    },

    /** All that is later than a moment in milliseconds. */
    since(moment) {
      const first = times.findIndex((time) => time > moment);
      const from = first < 0 ? times.length : first;
      const cut = Object.entries(trends).map(([name, values]) => [name, values.slice(from)]);
      return { maxPoints, times: times.slice(from), trends: Object.fromEntries(cut) };
    },
  };
}
