using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Kubernetes;

namespace Cavra.Actors.SystemTests.Kubernetes;

/// <summary>A server and a worker under the <c>team</c> preset, with the real cluster in their inventory as <c>prod-eu</c>.</summary>
public sealed class TeamClusterFixture : IAsyncLifetime
{
    private static readonly Poller Poller = new(TimeSpan.FromMinutes(2), TimeSpan.FromMilliseconds(200));
    private static readonly string SearchPath = $"{KubernetesPrograms.Folder}:/usr/bin:/bin";

    private bool _canRunProd;

    internal RunningInstallation Installation { get; private set; } = null!;

    internal RetryingSessionClient Client { get; private set; } = null!;

    internal RealKubernetesFixture Cluster { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        if (KubernetesPrograms.SkipReason is not null)
            return;
        var starting = RealKubernetesFixture.GetSharedAsync();
        var settings = new Dictionary<string, string>
        {
            ["CAVRA_RUNBOOKS"] = RunningInstallation.NoSamplesPath,
            ["CAVRA_SANDBOX__NETWORK_ALLOW"] = "127.0.0.1",
            ["PATH"] = SearchPath,
        };
        Installation = await RunningInstallation.StartAsync(workerCount: 1, settings, "--policy", "team");
        Client = new RetryingSessionClient(Installation);
        var worker = await Poller.ReadUntilAsync(() => Client.GetWorkerAsync("local-1"), found => found["sandbox"] is JsonArray { Count: > 0 });
        _canRunProd = worker["sandbox"]!.AsArray().Any(profile => (string?)profile == "prod-standard");
        Cluster = await starting;
        await RunCliAsync("policy", "preset", "team");
        await RunCliAsync("kube", "add", "prod-eu", "--kubeconfig", Cluster.AdminKubeconfigFile, "--environment", "prod", "--allow-helm-secrets");
    }

    public async ValueTask DisposeAsync()
    {
        if (Installation is null)
            return;
        Client.Dispose();
        await Installation.DisposeAsync();
    }

    internal void SkipUnlessProdCanRun() => Assert.SkipUnless(_canRunProd, "prod needs a writable cgroup hierarchy");

    internal Task<string> RunCliAsync(params string[] arguments) =>
        SystemTestCliRunner.RunSuccessfulCommandAsync(Installation, Cluster.Folder, arguments);

    /// <summary>Runs the lines with plain kubectl and Helm.</summary>
    internal Task<string> RunBashAsync(string folder, string lines) => SetupProgramRunner.RunAsync(
        folder, "env", $"PATH={SearchPath}", $"KUBECONFIG={Cluster.AdminKubeconfigFile}", $"HOME={Cluster.Folder}", "bash", "-ec", lines);

    /// <summary>Pipes the lines into a cluster's prompt, and approves each request.</summary>
    /// <param name="whileWaiting">Runs before each approval.</param>
    internal Task<Job> RunShellAsync(string folder, string lines, string cluster = "prod-eu", Func<Task>? whileWaiting = null)
    {
        var ticket = $"JOB-{Guid.NewGuid():N}";
        return RunJobAsync(ticket, ["shell", cluster, "--ticket", ticket], folder, lines, whileWaiting);
    }

    /// <summary>Runs the CLI, and approves each request of the ticket.</summary>
    internal async Task<Job> RunJobAsync(string ticket, string[] arguments, string folder, string lines = "", Func<Task>? whileWaiting = null)
    {
        using var output = new StringWriter(CultureInfo.InvariantCulture);
        var shared = TextWriter.Synchronized(output);
        var variables = new Dictionary<string, string>
        {
            ["CAVRA_DATA"] = Installation.Data.Root,
            ["PATH"] = SearchPath,
            ["HOME"] = folder,
            ["VISUAL"] = "sed -i s/slow/fast/",
        };
        var shell = CliApplication.RunAsync(arguments, new CliContext
        {
            Out = shared,
            Error = shared,
            In = new StringReader(lines + "\n"),
            GetVariable = variables.GetValueOrDefault,
            CurrentDirectory = folder,
        });
        var reviews = new Dictionary<string, string>();
        try
        {
            await Poller.UntilAsync(async () =>
            {
                if (await FindRequestAsync(ticket) is { } request && !reviews.ContainsKey(request["approval_id"]!.ToString()))
                    reviews[request["approval_id"]!.ToString()] = await ApproveAsync(request, whileWaiting);
                return shell.IsCompleted;
            });
        }
        finally
        {
            TestContext.Current.TestOutputHelper!.WriteLine($"{output}\n{string.Concat(reviews.Values)}");
        }

        return new(await shell, output.ToString(), [.. reviews.Values], ticket);
    }

    internal async Task<JsonNode> PostAsync(string path, object body)
    {
        using var client = Installation.CreateClient("operator");
        client.DefaultRequestHeaders.Add("Idempotency-Key", $"{Guid.NewGuid():N}");
        using var response = await client.PostAsJsonAsync(path, body);
        var text = await response.Content.ReadAsStringAsync();
        response.IsSuccessStatusCode.ShouldBeTrue(text);
        return JsonNode.Parse(text)!;
    }

    private async Task<JsonNode?> FindRequestAsync(string ticket)
    {
        using var approver = Installation.CreateClient("approver");
        var page = await approver.GetFromJsonAsync<JsonNode>("/api/v1/approvals");
        return page!["items"]!.AsArray().FirstOrDefault(item => item!["ticket_id"]!.ToString() == ticket);
    }

    private async Task<string> ApproveAsync(JsonNode request, Func<Task>? whileWaiting)
    {
        var run = request["session_id"]!.GetValue<long>();
        var step = request["step_numbers"]![0]!.GetValue<int>();
        var review = await RunCliAsync("approvals", $"{run}", "--as", "approver");
        await (whileWaiting?.Invoke() ?? Task.CompletedTask);
        await Client.ApproveStepAsync(run, step);
        if (request["quorum"]!.ToString().StartsWith('2'))
            await Client.ApproveStepAsync(run, step, voter: "approver2");
        return review;
    }

    /// <param name="Reviews">What the CLI showed the approver for each request.</param>
    internal sealed record Job(int ExitCode, string Output, string[] Reviews, string Ticket);
}
