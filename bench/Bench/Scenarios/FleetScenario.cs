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
internal sealed class FleetScenario : IScenario
{
    private const int HostCount = 1000;
    private const int AddressCount = 200;
    private const int Parallelism = 20;
    private const int AnsibleHostCount = 100;
    private const string MachineName = "fleet";
    private const string CredentialName = "cred-bench-ssh";

    public string Name => "fleet";

    public async Task RunAsync(BenchContext context, CancellationToken cancellationToken)
    {
        await using var machine = await SshHostFixture.StartAsync(new SshHostOptions(MachineName));
        var addresses = await machine.AddAddressesAsync(MachineName, AddressCount);
        var endpoints = Enumerable.Range(0, HostCount).Select(n => ($"fleet-{n + 1:0000}", addresses[n % AddressCount])).ToList();
        var folder = Directory.CreateTempSubdirectory("cavra-bench-fleet-").FullName;
        try
        {
            await WriteClientFilesAsync(machine, folder, endpoints, cancellationToken);
            await using var installation = await BenchInstallation.StartAsync(noop: false);
            await AddHostsAsync(installation, machine, endpoints, cancellationToken);
            await BenchInstallation.WaitForWorkersAsync(installation, 1);
            await CompareWithSshAndAnsibleAsync(context, installation, folder, cancellationToken);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private async Task CompareWithSshAndAnsibleAsync(
        BenchContext context, RunningInstallation installation, string folder, CancellationToken cancellationToken)
    {
        // Warm up: the first session pays for JIT compilation and a cold database cache.
        await MeasureSessionAsync(installation, steps: 3, cancellationToken);
        var hasAnsible = File.Exists("/usr/bin/ansible-playbook");
        if (!hasAnsible)
            await Console.Error.WriteLineAsync("bench: fleet: no comparison with Ansible, which is not installed: apt-get install ansible-core");
        foreach (var (steps, label) in new[] { (1, "one command"), (3, "three steps") })
        {
            // Run half of the ssh baseline before Cavra and half after, so that changes in machine speed affect both.
            var hosts = GetHostCount(steps);
            var ssh = await MeasureSshAsync(folder, steps, hosts / 2, cancellationToken);
            var cavra = await MeasureSessionAsync(installation, steps, cancellationToken);
            ssh += await MeasureSshAsync(folder, steps, hosts / 2, cancellationToken);
            context.AddMeasurement(Name, $"{label}, hosts/s", hosts / cavra.TotalSeconds, "1/s");
            context.AddMeasurement(Name, $"{label}, hosts/s of xargs ssh", hosts / ssh.TotalSeconds, "1/s");
            context.AddMeasurement(Name, $"{label}, time over xargs ssh", cavra / ssh, "x", "<= 1", cavra <= ssh);
            if (!hasAnsible)
                continue;
            var ansible = await MeasureAnsibleAsync(folder, steps, cancellationToken) * hosts / AnsibleHostCount;
            context.AddMeasurement(Name, $"{label}, hosts/s of Ansible", hosts / ansible.TotalSeconds, "1/s");
            context.AddMeasurement(Name, $"{label}, times as fast as Ansible", ansible / cavra, "x", ">= 6", ansible / cavra >= 6);
        }
    }

    private static int GetHostCount(int steps) => steps == 1 ? HostCount : AddressCount;

    /// <summary>
    /// Measures the time from the start request to the end of the session, including planning, policy, journal, events and per-host
    /// results.
    /// </summary>
    private static async Task<TimeSpan> MeasureSessionAsync(RunningInstallation installation, int steps, CancellationToken cancellationToken)
    {
        var clock = Stopwatch.StartNew();
        var session = await BenchSessionClient.StartSessionAsync(installation, $"rb-bench-fleet-{steps}", cancellationToken: cancellationToken);
        var finalEvent = await BenchSessionClient.WaitForSessionEndAsync(installation, session, cancellationToken);
        return finalEvent == "session.completed" ? clock.Elapsed : throw new InvalidOperationException($"session {session} ended with {finalEvent}");
    }

    private static async Task<TimeSpan> MeasureSshAsync(string folder, int steps, int hosts, CancellationToken cancellationToken)
    {
        var names = (await File.ReadAllLinesAsync(Path.Combine(folder, "names"), cancellationToken)).Take(hosts);
        await File.WriteAllLinesAsync(Path.Combine(folder, "some"), names, cancellationToken);
        var clock = Stopwatch.StartNew();
        for (var step = 0; step < steps; step++)
            await RunProgramAsync(folder, "xargs", ["-a", "some", "-P", $"{Parallelism}", "-I{}", "ssh", "-F", "ssh_config", "{}", "true"], cancellationToken);
        return clock.Elapsed;
    }

    private static async Task<TimeSpan> MeasureAnsibleAsync(string folder, int steps, CancellationToken cancellationToken)
    {
        var clock = Stopwatch.StartNew();
        await RunProgramAsync(folder, "ansible-playbook", ["-i", "inventory", "-f", $"{Parallelism}", $"steps-{steps}.yml"], cancellationToken);
        return clock.Elapsed;
    }

    private static async Task RunProgramAsync(string folder, string program, string[] arguments, CancellationToken cancellationToken)
    {
        var startInfo = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        // Use a new control path so that Ansible cannot reuse SSH connections from an earlier invocation.
        startInfo.Environment["ANSIBLE_SSH_CONTROL_PATH_DIR"] = Path.Combine(folder, $"control-{Guid.NewGuid():N}"[..12]);
        startInfo.Environment["ANSIBLE_LOCAL_TEMP"] = Path.Combine(folder, "ansible");
        using var process = Process.Start(startInfo)!;
        var error = process.StandardError.ReadToEndAsync(cancellationToken);
        var output = await process.StandardOutput.ReadToEndAsync(cancellationToken);
        await process.WaitForExitAsync(cancellationToken);
        if (process.ExitCode != 0)
            throw new InvalidOperationException($"{program} ended with {process.ExitCode}: {(await error + output).Trim().Split('\n')[0]}");
    }

    private static async Task WriteClientFilesAsync(
        SshHostFixture machine, string folder, IReadOnlyList<(string Name, string Address)> endpoints, CancellationToken cancellationToken)
    {
        var key = machine[MachineName].HostKey;
        await File.WriteAllLinesAsync(Path.Combine(folder, "names"), endpoints.Select(e => e.Address), cancellationToken);
        await File.WriteAllLinesAsync(Path.Combine(folder, "known_hosts"), endpoints.Take(AddressCount).Select(e => $"{e.Address} {key}"), cancellationToken);
        var login = $"  User deploy\n  IdentityFile {machine.KeyFile}\n  IdentitiesOnly yes\n  BatchMode yes\n";
        var settings = $"Host *\n{login}  UserKnownHostsFile {folder}/known_hosts\n";
        await File.WriteAllTextAsync(Path.Combine(folder, "ssh_config"), settings, cancellationToken);
        var names = string.Concat(endpoints.Take(AnsibleHostCount).Select(e => e.Address + "\n"));
        var variables = $"ansible_ssh_common_args=-F {folder}/ssh_config\nansible_python_interpreter=/usr/bin/python3\n";
        await File.WriteAllTextAsync(Path.Combine(folder, "inventory"), $"{names}[all:vars]\n{variables}", cancellationToken);
        foreach (var steps in new[] { 1, 3 })
        {
            var tasks = string.Concat(Enumerable.Repeat("    - command: \"true\"\n", steps));
            var play = $"- hosts: all\n  gather_facts: false\n  tasks:\n{tasks}";
            await File.WriteAllTextAsync(Path.Combine(folder, $"steps-{steps}.yml"), play, cancellationToken);
        }
    }

    private static async Task AddHostsAsync(
        RunningInstallation installation,
        SshHostFixture machine,
        IReadOnlyList<(string Name, string Address)> endpoints,
        CancellationToken cancellationToken
    )
    {
        using var admin = installation.CreateClient("admin");
        var key = await File.ReadAllBytesAsync(machine.KeyFile, cancellationToken);
        await SendOrThrowAsync(admin, HttpMethod.Put, $"/api/v1/credentials/{CredentialName}?scope=dev", key, cancellationToken);
        var hosts = new JsonArray([.. endpoints.Select((e, n) => (JsonNode)new JsonObject
        {
            ["name"] = e.Name,
            ["address"] = e.Address,
            ["user"] = "deploy",
            ["environment"] = "dev",
            ["labels"] = new JsonObject { ["few"] = n < AddressCount ? "yes" : "no" },
            ["key_credential"] = CredentialName,
            ["host_keys"] = new JsonArray(machine[MachineName].HostKey),
        })]);
        await SendOrThrowAsync(admin, HttpMethod.Post, "/api/v1/hosts/import?source=bench", JsonSerializer.SerializeToUtf8Bytes(hosts), cancellationToken);
        foreach (var steps in new[] { 1, 3 })
        {
            var yaml = new StringBuilder($"runbook_id: rb-bench-fleet-{steps}\ntitle: True on many hosts\nowner: bench\nenvironments: [dev]\n");
            yaml.Append($"hosts: {(GetHostCount(steps) == HostCount ? "all" : "few=yes")}\nrollout: {{at_once: {Parallelism}}}\nsteps:\n");
            for (var step = 1; step <= steps; step++)
                yaml.Append($"  - {{name: s{step}, command: [\"true\"], confidence_score: 1.0}}\n");
            await BenchInstallation.PutRunbookAsync(installation, $"rb-bench-fleet-{steps}", yaml.ToString());
        }
    }

    private static async Task SendOrThrowAsync(HttpClient http, HttpMethod method, string path, byte[] body, CancellationToken cancellationToken)
    {
        using var content = new ByteArrayContent(body) { Headers = { ContentType = new MediaTypeHeaderValue("application/octet-stream") } };
        using var request = new HttpRequestMessage(method, new Uri(path, UriKind.Relative)) { Content = content };
        using var response = await http.SendAsync(request, cancellationToken);
        if (!response.IsSuccessStatusCode)
            throw new InvalidOperationException(
                $"{method} {path}: {(int)response.StatusCode} {await response.Content.ReadAsStringAsync(cancellationToken)}"
            );
    }
}
