using System.Diagnostics;
using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>
/// The <c>fleet</c> scenario: runs one command on 1,000 hosts and three steps on 200 hosts, 20 at a time. It compares Cavra with <c>ssh</c>
/// under <c>xargs -P 20</c> and with Ansible using 20 forks. One SSH server with 200 addresses simulates all hosts. Ansible is much slower
/// and gets only some of the hosts, so the comparison uses hosts per second.
/// </summary>
internal sealed class Fleet : IScenario
{
    private const int Hosts = 1000;
    private const int Addresses = 200;
    private const int AtOnce = 20;
    private const int HostsOfAnsible = 100;
    private const string Machine = "fleet";
    private const string Credential = "cred-bench-ssh";

    public string Name => "fleet";

    public async Task Run(BenchContext context, CancellationToken cancellationToken)
    {
        await using var machine = await SshHosts.Start(new SshHostSetup(Machine));
        var addresses = await machine.AddAddresses(Machine, Addresses);
        var endpoints = Enumerable.Range(0, Hosts).Select(n => ($"fleet-{n + 1:0000}", addresses[n % Addresses])).ToList();
        var folder = Directory.CreateTempSubdirectory("cavra-bench-fleet-").FullName;
        try
        {
            await WriteClientFiles(machine, folder, endpoints, cancellationToken);
            await using var installation = await BenchInstallation.Start(noop: false);
            await AddHosts(installation, machine, endpoints, cancellationToken);
            await BenchInstallation.AwaitWorkers(installation, 1);
            await Measure(context, installation, folder, cancellationToken);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private async Task Measure(BenchContext context, RunningInstallation installation, string folder, CancellationToken cancellationToken)
    {
        // Warm up: the first session pays for JIT compilation and a cold database cache.
        await Session(installation, steps: 3, cancellationToken);
        var hasAnsible = File.Exists("/usr/bin/ansible-playbook");
        if (!hasAnsible)
            await Console.Error.WriteLineAsync("bench: fleet: no comparison with Ansible, which is not installed: apt-get install ansible-core");
        foreach (var (steps, what) in new[] { (1, "one command"), (3, "three steps") })
        {
            // Run half of the ssh baseline before Cavra and half after, so that changes in machine speed affect both.
            var hosts = HostsOf(steps);
            var ssh = await Ssh(folder, steps, hosts / 2, cancellationToken);
            var ours = await Session(installation, steps, cancellationToken);
            ssh += await Ssh(folder, steps, hosts / 2, cancellationToken);
            context.Add(Name, $"{what}, hosts/s", hosts / ours.TotalSeconds, "1/s");
            context.Add(Name, $"{what}, hosts/s of xargs ssh", hosts / ssh.TotalSeconds, "1/s");
            context.Add(Name, $"{what}, time over xargs ssh", ours / ssh, "x", "<= 1", ours <= ssh);
            if (!hasAnsible)
                continue;
            var ansible = await Ansible(folder, steps, cancellationToken) * hosts / HostsOfAnsible;
            context.Add(Name, $"{what}, hosts/s of Ansible", hosts / ansible.TotalSeconds, "1/s");
            context.Add(Name, $"{what}, times as fast as Ansible", ansible / ours, "x", ">= 6", ansible / ours >= 6);
        }
    }

    private static int HostsOf(int steps) => steps == 1 ? Hosts : Addresses;

    /// <summary>
    /// Measures the time from the start request to the end of the session, including planning, policy, journal, events and per-host
    /// results.
    /// </summary>
    private static async Task<TimeSpan> Session(RunningInstallation installation, int steps, CancellationToken cancellationToken)
    {
        var clock = Stopwatch.StartNew();
        var session = await SessionStarter.Start(installation, $"rb-bench-fleet-{steps}", cancellationToken: cancellationToken);
        var end = await SessionStarter.AwaitEnd(installation, session, cancellationToken);
        return end == "session.completed" ? clock.Elapsed : throw new InvalidOperationException($"session {session} ended with {end}");
    }

    private static async Task<TimeSpan> Ssh(string folder, int steps, int hosts, CancellationToken cancellationToken)
    {
        var names = (await File.ReadAllLinesAsync(Path.Combine(folder, "names"), cancellationToken)).Take(hosts);
        await File.WriteAllLinesAsync(Path.Combine(folder, "some"), names, cancellationToken);
        var clock = Stopwatch.StartNew();
        for (var step = 0; step < steps; step++)
            await Program(folder, "xargs", ["-a", "some", "-P", $"{AtOnce}", "-I{}", "ssh", "-F", "ssh_config", "{}", "true"], cancellationToken);
        return clock.Elapsed;
    }

    private static async Task<TimeSpan> Ansible(string folder, int steps, CancellationToken cancellationToken)
    {
        var clock = Stopwatch.StartNew();
        await Program(folder, "ansible-playbook", ["-i", "inventory", "-f", $"{AtOnce}", $"steps-{steps}.yml"], cancellationToken);
        return clock.Elapsed;
    }

    private static async Task Program(string folder, string program, string[] arguments, CancellationToken cancellationToken)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        // Use a new control path so that Ansible cannot reuse SSH connections from an earlier invocation.
        start.Environment["ANSIBLE_SSH_CONTROL_PATH_DIR"] = Path.Combine(folder, $"control-{Guid.NewGuid():N}"[..12]);
        start.Environment["ANSIBLE_LOCAL_TEMP"] = Path.Combine(folder, "ansible");
        using var process = Process.Start(start)!;
        var error = process.StandardError.ReadToEndAsync(cancellationToken);
        var output = await process.StandardOutput.ReadToEndAsync(cancellationToken);
        await process.WaitForExitAsync(cancellationToken);
        if (process.ExitCode != 0)
            throw new InvalidOperationException($"{program} ended with {process.ExitCode}: {(await error + output).Trim().Split('\n')[0]}");
    }

    private static async Task WriteClientFiles(
        SshHosts machine, string folder, IReadOnlyList<(string Name, string Address)> endpoints, CancellationToken cancellationToken)
    {
        var key = machine[Machine].HostKey;
        await File.WriteAllLinesAsync(Path.Combine(folder, "names"), endpoints.Select(e => e.Address), cancellationToken);
        await File.WriteAllLinesAsync(Path.Combine(folder, "known_hosts"), endpoints.Take(Addresses).Select(e => $"{e.Address} {key}"), cancellationToken);
        var login = $"  User deploy\n  IdentityFile {machine.KeyFile}\n  IdentitiesOnly yes\n  BatchMode yes\n";
        var settings = $"Host *\n{login}  UserKnownHostsFile {folder}/known_hosts\n";
        await File.WriteAllTextAsync(Path.Combine(folder, "ssh_config"), settings, cancellationToken);
        var names = string.Concat(endpoints.Take(HostsOfAnsible).Select(e => e.Address + "\n"));
        var variables = $"ansible_ssh_common_args=-F {folder}/ssh_config\nansible_python_interpreter=/usr/bin/python3\n";
        await File.WriteAllTextAsync(Path.Combine(folder, "inventory"), $"{names}[all:vars]\n{variables}", cancellationToken);
        foreach (var steps in new[] { 1, 3 })
        {
            var tasks = string.Concat(Enumerable.Repeat("    - command: \"true\"\n", steps));
            var play = $"- hosts: all\n  gather_facts: false\n  tasks:\n{tasks}";
            await File.WriteAllTextAsync(Path.Combine(folder, $"steps-{steps}.yml"), play, cancellationToken);
        }
    }

    private static async Task AddHosts(
        RunningInstallation installation,
        SshHosts machine,
        IReadOnlyList<(string Name, string Address)> endpoints,
        CancellationToken cancellationToken
    )
    {
        using var admin = installation.Client("admin");
        var key = await File.ReadAllBytesAsync(machine.KeyFile, cancellationToken);
        await Send(admin, HttpMethod.Put, $"/api/v1/credentials/{Credential}?scope=dev", key, cancellationToken);
        var hosts = new JsonArray([.. endpoints.Select((e, n) => (JsonNode)new JsonObject
        {
            ["name"] = e.Name,
            ["address"] = e.Address,
            ["user"] = "deploy",
            ["environment"] = "dev",
            ["labels"] = new JsonObject { ["few"] = n < Addresses ? "yes" : "no" },
            ["key_credential"] = Credential,
            ["host_keys"] = new JsonArray(machine[Machine].HostKey),
        })]);
        await Send(admin, HttpMethod.Post, "/api/v1/hosts/import?source=bench", JsonSerializer.SerializeToUtf8Bytes(hosts), cancellationToken);
        foreach (var steps in new[] { 1, 3 })
        {
            var yaml = new StringBuilder($"runbook_id: rb-bench-fleet-{steps}\ntitle: True on many hosts\nowner: bench\nenvironments: [dev]\n");
            yaml.Append($"hosts: {(HostsOf(steps) == Hosts ? "all" : "few=yes")}\nrollout: {{at_once: {AtOnce}}}\nsteps:\n");
            for (var step = 1; step <= steps; step++)
                yaml.Append($"  - {{name: s{step}, command: [\"true\"], confidence_score: 1.0}}\n");
            await BenchInstallation.Put(installation, $"rb-bench-fleet-{steps}", yaml.ToString());
        }
    }

    private static async Task Send(HttpClient http, HttpMethod method, string path, byte[] body, CancellationToken cancellationToken)
    {
        using var content = new ByteArrayContent(body) { Headers = { ContentType = new MediaTypeHeaderValue("application/octet-stream") } };
        using var request = new HttpRequestMessage(method, new Uri(path, UriKind.Relative)) { Content = content };
        using var answer = await http.SendAsync(request, cancellationToken);
        if (!answer.IsSuccessStatusCode)
            throw new InvalidOperationException(
                $"{method} {path}: {(int)answer.StatusCode} {await answer.Content.ReadAsStringAsync(cancellationToken)}"
            );
    }
}
