"""From a slowed or stalled GPU job to its cause, on captures of the simulated GPU fabric."""

import json

import pytest
from weirtest import check, equal, serving
from weirtest.console import Console
from weirtest.gpu_jobs import fabric, jobs_of
from weirtest.scripts import LOOPBACK
from weirtest.switches import problems

pytestmark = pytest.mark.timeout(200)


def console_of(browser, server):
    return Console(browser.page(), f"http://127.0.0.1:{server.http}/")


def test_network_is_the_suspect(browser, directory):
    with fabric(directory, "--fault", "pfc:start=100") as (server, truths, [fault]):
        [job] = jobs_of(server, next(truth for truth in truths if truth["name"] == fault["job"]))
        console, origin = console_of(browser, server), f"{fault['node']} {fault['port']}"
        console.open()
        console.wait_text("#incidents", "pauses start", origin)
        console.wait_text("#affected-jobs", job["id"], "instead of")
        console.click("nav a", "Jobs", leads_to="jobs.html")
        equal("the slowed job is first", [row[1] for row in console.rows("#jobs")], ["slowed", "running", "running"])
        page = server.json("/jobs/json?ranked=true&brief=true&limit=1")
        equal("a page of jobs", [(one["id"], "addresses" in one) for one in page["jobs"]], [(job["id"], False)])
        equal("counts all", (page["count"], page["statuses"]["running"]), (3, 2))
        equal("no job in another scope", server.json("/jobs/json?label.site=none")["count"], 0)
        equal("inference has no step", [row[2] for row in console.rows("#jobs")].count("–"), 1)
        console.click("#jobs a", job["id"], leads_to="job.html")
        console.wait_text("#verdict", "Slowed", "instead of", "suspect", "Origin", origin)
        console.page.wait(
            "all charts have data", "document.querySelectorAll('canvas[aria-label*=latest]').length === 7"
        )
        equal("its hosts", {row[0] for row in console.rows("#hosts")}, set(job["hosts"]))
        check("the topology marks the switch", fault["node"] in console.text("#fabric .node:is(.warn, .bad)"))
        console.page.type("#find", origin)
        equal(
            "the NIC's port has no rate",
            [row[2:4] for row in console.rows("#ports") if row[0] == origin],
            [["PFC pause", "–"]],
        )
        console.click("#incidents a", job["id"], leads_to="incident.html")
        console.wait_text("#related", "Suspects", origin)
        console.click("#actions button", "Mute")
        console.wait_text("dialog[open]", f"of job {job['id']}")
        console.confirm("Mute")
        console.wait_text("#figures", "muted")
        console.click("#figures a", job["id"], leads_to="job.html")
        console.wait_text("#verdict", "Slowed")
        start = next(problem["start"] for problem in problems(server) if "job" in problem)
        console.open(f"job.html?id={job['id']}&from={start - 80_000}&to={start - 30_000}")
        console.wait_text("#verdict", "Running as of", "only for the present")
        equal("no browser errors", console.page.console, [])
        console.page.close()


def test_not_the_network_on_a_phone(browser, directory):
    with fabric(directory, "--fault", "hang:start=100") as (server, truths, [fault]):
        console = console_of(browser, server)
        console.page.look(390)
        console.open()
        console.click("#incidents a", "has stopped exchanging data", leads_to="incident.html")
        console.click("#figures a", leads_to="job.html")
        console.wait_text("#verdict", "Stalled", "GPUs are still busy", "no cause in the network", "Checked")
        equal("the job fits", console.page.value("document.documentElement.scrollWidth <= 390"), True)
        hosts = next(truth for truth in truths if truth["name"] != fault["job"])["hosts"].split(",")
        equal(
            "a workload",
            server.ask("/workload/llm-7b/json", "PUT", body=json.dumps({"hosts": hosts, "start": 0})).status,
            204,
        )
        console.open(f"jobs.html?find={hosts[-1]}")
        console.wait_text("#jobs tbody tr:only-child", "llm-7b", "running")
        console.search("llm", leads_to="job.html")
        console.wait_text("#subtitle", "named by its workload")
        equal("no browser errors", console.page.console, [])
        console.page.close()


def test_without_jobs(browser):
    with serving(*LOOPBACK) as server:
        console = console_of(browser, server)
        console.open("jobs.html")
        console.wait_text("#jobs", "No GPU jobs", "--demo gpu")
        console.open("job.html?id=<b>gone")
        console.wait_text("main", "Job <b>gone", "not found")
        console.page.close()


def test_host_with_several_nics(browser, directory):
    with fabric(directory, "--duration", 30) as (server, _, _):
        [flow] = server.json("/history/flows/ALL/json?keys=hostaddress:ipsource&value=bps&aggMode=dedup&n=1")["flows"]
        console = console_of(browser, server)
        console.open(f"host.html?address={flow['key']}")
        console.wait_text("#locations", "rail1", "rail2")
        console.settle()
        console.wait_text("#sent-flows", "Gbit/s")
        sent = sum(float(row["Mean (bit/s)"]) for row in console.download("#sent-flows", directory))
        check("the page has the traffic of both rails", abs(sent / flow["rate"] - 1) < 0.1, (sent, flow["rate"]))


def test_a_large_job(browser, directory):
    options = ["--leaves", 16, "--hosts", 16, "--gpu-jobs", "ring", "--duration", 40]
    with fabric(directory, *options) as (server, [truth], _):
        [job] = jobs_of(server, truth)
        nics = server.json(f"/job/{job['id']}/json")["nics"]
        equal("a page", server.json(f"/job/{job['id']}/json?offset=500&limit=3")["nics"], nics[500:503])
        console = console_of(browser, server)
        console.open(f"job.html?id={job['id']}")
        console.wait_text("#subtitle", "512 NICs")
        console.wait_text("#caveats", "At most 400")
        console.page.type("#find", nics[-1]["address"])
        for table in "#nics", "#ports":
            console.wait_text(table, nics[-1]["address"])
