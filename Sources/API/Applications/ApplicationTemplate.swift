// The application that `weir app new` makes: small, and working.

internal import DataFiles
internal import Glibc

extension ApplicationInstall {
    /// Makes an application to begin with.
    package func make(_ name: String) throws(InstallError) -> ApplicationFolder {
        guard ApplicationFolder.isName(name) else { throw InstallError("invalid application name \(name)") }
        let destination = directory + "/" + name
        guard access(destination, F_OK) != 0 else { throw InstallError("\(destination) already exists") }
        do {
            for (folder, file, text) in [
                ("scripts", name + ".js", ApplicationTemplate.script), ("html", "index.html", ApplicationTemplate.page),
            ] {
                try DataDirectory(path: destination + "/" + folder, shared: true).replace(
                    file, with: Array(text.replacing("NAME", with: name).utf8))
            }
        } catch {
            throw InstallError("\(error)")
        }
        guard let folder = ApplicationFolder(directory: directory, name: name) else {
            throw InstallError("cannot read \(destination)")
        }
        return folder
    }
}

private enum ApplicationTemplate {
    static let script = """
        // author: you
        // version: 0.1
        // description: The protocols with the most traffic

        // Traffic by protocol stack. Flow names are global, so prefix them with the application name.
        setFlow('NAME_protocols', {keys: 'stack', value: 'bytes', t: 2});

        // Every second, append the top five flows to the chart data.
        var points = [];
        setIntervalHandler(function (now) {
          var largest = activeFlows('ALL', 'NAME_protocols', 5, 1, 'edge');
          if (largest.length === 0) largest = activeFlows('ALL', 'NAME_protocols', 5, 1);
          points.push({time: now, flows: largest.map(function (flow) { return {key: flow.key, value: flow.value * 8}; \
        })});
          if (points.length > 300) points.shift();
        }, 1);

        // http://localhost:8008/app/NAME/scripts/NAME.js/points/json?after=…
        setHttpHandler(function (request) {
          if (request.path[0] !== 'points') throw 'not_found';
          var after = Number(request.query.after || 0);
          return points.filter(function (point) { return point.time > after; });
        });

        """

    static let page = """
        <!doctype html>
        <html lang="en">
        <meta charset="utf-8">
        <meta name="viewport" content="width=device-width">
        <title>NAME</title>
        <style>
          body { font: 15px system-ui, sans-serif; max-width: 60em; margin: 2em auto; padding: 0 1em; }
          canvas { width: 100%; height: 18em; }
          td { padding: .2em 1em .2em 0; }
          td:last-child { text-align: right; font-variant-numeric: tabular-nums; }
        </style>
        <h1>NAME</h1>
        <canvas></canvas>
        <table></table>
        <script>
          const colours = ['#2b6cb0', '#dd6b20', '#2f855a', '#b83280', '#6b46c1'], canvas = \
        document.querySelector('canvas');
          let points = [];

          /** Rounds up to 1, 2 or 5 times a power of ten, for the top of the scale. */
          function ceiling(value) {
            const power = 10 ** Math.floor(Math.log10(value));
            return power * [1, 2, 5, 10].find(step => step * power >= value);
          }

          function draw() {
            const context = canvas.getContext('2d'), width = canvas.width = canvas.clientWidth, height = canvas.height \
        = canvas.clientHeight;
            const last = points[points.length - 1], top = ceiling(Math.max(1000, ...points.flatMap(point => \
        point.flows.map(flow => flow.value))));
            const x = time => width * (1 - (last.time - time) / 300000), y = value => height - 20 - value / top * \
        (height - 40);
            context.fillStyle = '#777';
            for (const value of [0, top / 2, top]) {
              context.fillRect(0, y(value), width, 0.5);
              context.fillText(value / 1e6 + ' Mbit/s', 0, y(value) - 4);
            }
            for (const minutes of [1, 2, 3, 4]) context.fillText(minutes + ' min ago', x(last.time - minutes * 60000), \
        height - 6);

            last.flows.forEach(({key}, index) => {
              context.beginPath();
              for (const {time, flows} of points) {
                const flow = flows.find(flow => flow.key === key);
                context.lineTo(x(time), y(flow ? flow.value : 0));
              }
              context.lineWidth = 2;
              context.strokeStyle = colours[index];
              context.stroke();
            });
            document.querySelector('table').replaceChildren(...last.flows.map(({key, value}, index) => {
              const row = document.createElement('tr');
              row.style.color = colours[index];
              for (const text of [key, (value / 1e6).toFixed(2) + ' Mbit/s']) row.insertCell().textContent = text;
              return row;
            }));
          }

          async function poll() {
            try {
              const after = points.length ? points[points.length - 1].time : 0;
              const response = await fetch(`../scripts/NAME.js/points/json?after=${after}`);
              if (response.ok) points = points.concat(await response.json()).slice(-300);
              if (points.length) draw();
            } finally {
              setTimeout(poll, 1000);
            }
          }
          poll();
        </script>

        """
}
