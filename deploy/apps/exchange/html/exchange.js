// The page of the exchange: asks the script every second for the trend, every five for the rest. Names of members are
// written by others, so they go into text nodes only.

const script = '../scripts/exchange.js/';
const prefixes = [[1e12, 'T'], [1e9, 'G'], [1e6, 'M'], [1e3, 'k']];
const db = {};
let members = [], chosen = null;

/** 12.3 Gbit/s */
function scaled(value, unit) {
  const [factor, prefix] = prefixes.find(([factor]) => value >= factor) || [1, ''];
  return `${Number((value / factor).toPrecision(3))} ${prefix}${unit}`;
}
const bits = (value) => value > 0 ? scaled(value, 'bit/s') : '–';

const cell = (content, type) =>
  $('<td>').addClass(type).append(content instanceof $ ? content : document.createTextNode(content));
const row = (...cells) => $('<tr>').append(cells);
const head = (...names) =>
  $('<thead>').append(
    $('<tr>').append(
      names.map((name) => $('<th>').text(name).toggleClass('number', /^(Sends|Gets|Partners|Rate)$/.test(name))),
    ),
  );
const choice = ({ as, name }) =>
  $('<button class="link">').text(name || `AS${as}`).attr('title', `AS${as} ${name || ''}`).on(
    'click',
    () => choose(as),
  );

/** Asks again and again; the next question comes `pause` milliseconds after the last answer. */
function poll(path, pause, show) {
  const ask = () =>
    $.getJSON(script + (typeof path === 'function' ? path() : path)).done(show)
      .done(() => $('#state').text('live')).fail((answer) =>
        $('#state').text(answer.status ? `the script returned status ${answer.status}` : 'no response')
      )
      .always(() => setTimeout(ask, pause));
  ask();
}

// --- Charts ----------------------------------------------------------------------------------------------------------

$('#kinds').chart({ type: 'topn', stack: true, metric: 'kinds', units: 'Bits per second' }, db);
$('#sizes').chart({ type: 'topn', stack: true, metric: 'sizes', units: 'Frames per second' }, db);

poll(() => `trend/json?after=${db.trend ? db.trend.times.slice(-1)[0] : 0}`, 1000, ({ trend }) => {
  if (!trend.times.length) return;
  const before = db.trend || { times: [], trends: {} };
  const joined = (a = [], b = []) => a.concat(b).slice(-trend.maxPoints);
  db.trend = { ...trend, times: joined(before.times, trend.times), trends: {} };
  for (const name of Object.keys(trend.trends)) db.trend.trends[name] = joined(before.trends[name], trend.trends[name]);
  $.event.trigger({ type: 'updateChart' });
});

// --- Members ---------------------------------------------------------------------------------------------------------

function showMatrix({ members, rates }) {
  const largest = Math.max(1, ...rates.flat());
  const share = (rate) => rate > 0 ? Math.max(0.06, 1 + Math.log10(rate / largest) / 4) : 0;
  $('#matrix').empty().append(
    $('<thead>').append($('<tr>').append('<th>', members.map((member) => $('<th>').append(choice(member))))),
    $('<tbody>').append(
      members.map((from, y) =>
        $('<tr>').append(
          $('<th>').append(choice(from)),
          members.map((to, x) =>
            $('<td>').toggleClass('self', x === y && !rates[y][x]).css('--share', share(rates[y][x])).attr(
              'title',
              `${from.name} → ${to.name}: ${bits(rates[y][x])}`,
            )
          ),
        )
      ),
    ),
  );
}

function showMembers() {
  const wanted = $('#search').val().trim().toLowerCase().replace(/^as(?=\d)/, '');
  const found = members.filter(({ as, name }) => `${as} ${name}`.toLowerCase().includes(wanted));
  $('#members').empty().append(
    head('AS', 'Member', 'Sent', 'Received', 'Peers'),
    $('<tbody>').append(
      found.slice(0, 200).map((member) =>
        row(
          cell(member.as),
          cell(choice(member)),
          cell(bits(member.sent), 'number'),
          cell(bits(member.received), 'number'),
          cell(member.partners, 'number'),
        )
      ),
    ),
  );
}
$('#search').on('input', showMembers);

function choose(as) {
  chosen = as;
  showPartners();
}

function showPartners() {
  if (chosen === null) return;
  $.getJSON(`${script}partners/${chosen}/json`).done((partners) => {
    const { name } = members.find(({ as }) => as === chosen) || {};
    $('#partners-title').text(`Peers of ${name || `AS${chosen}`}`);
    const met = ({ session }) => session ? `BGP, ${new Date(session).toLocaleTimeString('en-GB')}` : '';
    $('#partners').empty().append(
      head('AS', 'Member', 'Sent', 'Received', 'BGP session seen'),
      $('<tbody>').append(partners.map((partner) =>
        row(
          cell(partner.as),
          cell(choice(partner)),
          cell(bits(partner.sent), 'number'),
          cell(bits(partner.received), 'number'),
          cell(met(partner)),
        )
      )),
    );
  });
}

poll('members/json', 5000, (answer) => {
  members = answer;
  if (chosen === null && members.length) chosen = members[0].as;
  showMembers();
  showPartners();
});
poll('matrix/json?n=20', 5000, showMatrix);

// --- Policy violations ---------------------------------------------------------------------------------------------

const nameOf = (as) =>
  (members.find((member) => String(member.as) === as) || {}).name || (as === 'none' ? 'unknown' : `AS${as}`);
const frames = ({ rate }) => cell(scaled(rate, '/s'), 'number');
const groups = {
  strangers: ['Unknown source MAC addresses', ['Address', 'Vendor'], ({ mac, vendor }) => [mac, vendor]],
  lost: ['Unknown destination MAC addresses', ['Address', 'From'], ({ mac, from }) => [mac, nameOf(from)]],
  impostors: [
    "Use of another member's address",
    ['From', 'Address owner'],
    ({ from, owner }) => [nameOf(from), nameOf(owner)],
  ],
  flood: ['Broadcast and multicast frames', ['From', 'Protocol'], ({ from, protocol }) => [nameOf(from), protocol]],
  bogons: [
    'Bogon source addresses',
    ['From', 'Address', 'Network'],
    ({ from, address, network }) => [nameOf(from), address, network],
  ],
};

poll('problems/json', 5000, (problems) => {
  $('#problems').empty().append(
    Object.entries(groups).map(([kind, [title, columns, texts]]) => {
      const rows = problems[kind].slice(0, 8);
      return $('<div>').append(
        $('<h3>').text(title),
        rows.length
          ? $('<table>').append(
            head(...columns, 'Rate'),
            $('<tbody>').append(rows.map((one) =>
              row(
                ...texts(one).map((text) => cell(text)),
                kind === 'bogons' ? cell(bits(one.rate), 'number') : frames(one),
              )
            )),
          )
          : $('<span class="faint">').text('none'),
      );
    }),
  );
});

// --- The exchange itself ---------------------------------------------------------------------------------------------

poll('summary/json', 5000, ({ name, members, source, error, warnings, topology, switches }) => {
  document.title = name;
  $('#name').text(`${name}, ${members} members`);
  $('#upload').prop('hidden', members > 0 || Boolean(source));
  const notices = [
    error && `Failed to read the member export: ${error}`,
    !topology && switches > 1 &&
    `${switches} switches and no topology: a frame that crosses several switches is counted at each. PUT the inter-switch links to /topology/json.`,
    warnings.length > 0 &&
    `Member export warnings: ${warnings.slice(0, 3).join('; ')}${
      warnings.length > 3 ? ` and ${warnings.length - 3} more` : ''
    }.`,
  ].filter(Boolean);
  $('#notice').text(notices.join(' ')).prop('hidden', notices.length === 0);
});

$('#file').on('change', async (event) => {
  const answer = await fetch(`${script}members/json`, { method: 'PUT', body: event.target.files[0] });
  $('#refusal').text(
    answer.ok ? '' : `Upload rejected: ${(await answer.json()).error.message.replace(/^bad_request: /, '')}`,
  );
});
