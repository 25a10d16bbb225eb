using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Cavra.Actors.Testing;

namespace Cavra.Actors.SystemTests.Wrap;

/// <summary>
/// Runs bash scripts under a real <c>cavra wrap</c>, or with the real tools, and votes on their requests. While a file named <c>hold</c>
/// exists, nobody votes. While one named <c>reject</c> exists, the vote is a rejection.
/// </summary>
/// <param name="site">The hosts and the cluster, if the scripts use any.</param>
internal sealed class WrappedProgram(RunningInstallation installation, WrapFixture? site = null) : IDisposable
{
    internal static readonly Poller Poller = new(TimeSpan.FromMinutes(8), TimeSpan.FromMilliseconds(100));

    internal static readonly string Cli = Path.Combine(RunningCluster.BinariesRoot, "Cli", RunningCluster.BuildConfiguration, "Cavra.Actors.Cli.dll");

    // `waiting` returns when the run of the latest call waits for its approval.
    private static readonly string Functions = $$"""
        cavra() { dotnet {{Cli}} "$@"; }
        waiting() { until cavra run list --ticket "$CAVRA_TICKET" --state waiting_for_approval -o json | grep -q session_id; do :; done; }

        """;

    private readonly HashSet<string> _decided = [];

    internal WrappedProgram(WrapFixture site) : this(site.Installation, site)
    {
    }

    internal string Folder { get; } = Directory.CreateTempSubdirectory("cavra-wrapped-").FullName;

    internal string Ticket { get; } = $"WRAP-{Guid.NewGuid():N}";

    /// <summary>A name of the test's own, for a directory on the hosts and for a namespace. Scripts find it in <c>$N</c>.</summary>
    internal string Name { get; } = $"t{Guid.NewGuid():N}"[..12];

    /// <summary>Variables that the wrapper starts with.</summary>
    internal Dictionary<string, string> Variables { get; } = [];

    /// <summary>Whether approvers also grant the reads that a request asks for.</summary>
    internal bool GrantsReads { get; init; }

    internal List<JsonNode> Requests { get; } = [];

    public void Dispose() => Directory.Delete(Folder, recursive: true);

    internal Task<Result> RunScriptAsync(string script, params string[] options) =>
        RunAsync("dotnet", [Cli, "wrap", .. options, "--", "bash", "-c", Functions + script]);

    internal Task<Result> RunAgentAsync(string script, params string[] options) => RunScriptAsync(script, ["--agent", .. options]);

    internal Task<Result> RunUnwrappedAsync(string script) => RunAsync("bash", ["-c", script]);

    /// <summary>Runs the script with the real tools, for which <c>web-1</c> is another host and the admin's context is current.</summary>
    internal Task<Result> RunPlainAsync(string script) => RunUnwrappedAsync($$"""
        export KUBECONFIG={{site!.Cluster.AdminKubeconfigFile}}
        ssh() { command ssh -F {{site.Hosts.SshConfigPath}} -o LogLevel=ERROR "${@/#web-1/plain-1}"; }
        scp() { command scp -F {{site.Hosts.SshConfigPath}} -o LogLevel=ERROR "${@/#web-1/plain-1}"; }
        {{script}}
        """);

    internal async Task<string> ReadHostAsync(string command, string host = "web-1") =>
        (await site!.Hosts.RunCommandAsync(host, command)).Output;

    internal async Task<List<JsonNode>> ListRunsAsync()
    {
        using var client = installation.CreateClient();
        var page = await client.GetFromJsonAsync<JsonNode>($"/api/v1/executions?ticket_id={Ticket}&limit=200");
        return [.. page!["items"]!.AsArray().OfType<JsonNode>().Reverse()];
    }

    /// <summary>Returns all that a viewer gets of the ticket's runs.</summary>
    internal async Task<string> ReadAsViewerAsync()
    {
        using var viewer = installation.CreateClient("viewer");
        var paths = from run in await ListRunsAsync()
                    from part in (string[])["", "/steps", "/events"]
                    select $"executions/{run["session_id"]}{part}";
        var seen = new List<string>();
        foreach (var path in paths.Append($"executions?ticket_id={Ticket}").Append("approvals?state=all"))
        {
            using var response = await viewer.GetAsync(new Uri($"/api/v1/{path}", UriKind.Relative));
            seen.Add(await response.Content.ReadAsStringAsync());
        }

        return string.Join(' ', seen);
    }

    /// <summary>Runs the CLI outside the wrapper, and votes on the ticket's requests.</summary>
    internal Task<Result> RunCliAsync(params string[] arguments) => RunAsync("dotnet", [Cli, .. arguments]);

    private async Task<Result> RunAsync(string program, string[] arguments)
    {
        using var process = Process.Start(CreateStart(program, arguments))!;
        process.StandardInput.Close();
        var output = process.StandardOutput.ReadToEndAsync();
        var error = process.StandardError.ReadToEndAsync();
        try
        {
            await Poller.UntilAsync(async () =>
            {
                await VoteAsync();
                return process.HasExited;
            });
        }
        finally
        {
            process.Kill(entireProcessTree: true);
            TestContext.Current.TestOutputHelper!.WriteLine($"{await output}\n--- standard error\n{await error}");
        }

        return new(process.ExitCode, await output, await error);
    }

    private ProcessStartInfo CreateStart(string program, string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = Folder,
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var name in start.Environment.Keys.Where(name => name is "ZDOTDIR" || name.StartsWith("AWS_", StringComparison.Ordinal)).ToList())
            start.Environment.Remove(name);
        foreach (var name in (string[])["KUBECONFIG", "SSH_AUTH_SOCK", "XDG_CONFIG_HOME", "XDG_CACHE_HOME", "CAVRA_API", "CAVRA_TOKEN", "CAVRA_CONTEXT", "BASH_ENV"])
            start.Environment.Remove(name);
        start.Environment["PATH"] = $"{WrapFixture.SearchPath}:{start.Environment["PATH"]}";
        start.Environment["CAVRA_DATA"] = installation.Data.Root;
        start.Environment["CAVRA_TICKET"] = Ticket;
        start.Environment["HOME"] = Folder;
        start.Environment["TMPDIR"] = Folder;
        start.Environment["N"] = Name;
        foreach (var (name, value) in Variables)
            start.Environment[name] = value;
        return start;
    }

    private async Task VoteAsync()
    {
        using var approver = installation.CreateClient("approver");
        var page = await approver.GetFromJsonAsync<JsonNode>("/api/v1/approvals");
        var request = page!["items"]!.AsArray().FirstOrDefault(item => item!["ticket_id"]!.ToString().StartsWith(Ticket, StringComparison.Ordinal));
        if (request is null || File.Exists(Path.Combine(Folder, "hold")) || !_decided.Add(request["approval_id"]!.ToString()))
            return;

        Requests.Add(request);
        var isApproved = !File.Exists(Path.Combine(Folder, "reject"));
        var vote = new JsonObject { ["step_number"] = request["step_numbers"]![0]!.GetValue<int>(), ["approved"] = isApproved, ["notes"] = "a test" };
        if (GrantsReads && request["grant_scope"] is not null)
            vote["grant_seconds"] = 3600;
        foreach (var voter in request["quorum"]!.ToString().StartsWith('2') ? ["approver", "approver2"] : (string[])["approver"])
        {
            // The script may withdraw the request at any moment.
            using var client = installation.CreateClient(voter);
            using var response = await client.PostAsJsonAsync($"/api/v1/executions/{request["session_id"]}/approve", vote);
        }
    }

    internal sealed record Result(int ExitCode, string Output, string Error)
    {
        internal string[] Lines => Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
