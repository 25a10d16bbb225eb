using Cavra.Actors.Hosts;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Ssh;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Tests.Execution;
using Cavra.Actors.WorkerAgent.Tests.Sandbox;

namespace Cavra.Actors.WorkerAgent.Tests.HostChanges;

/// <summary>Plans steps with the real compiler and runs them on one SSH host, in place of the server. <c>@</c> stands for a new folder.</summary>
internal sealed class HostChangeRig(SandboxFixture sandbox, SshHostFixture hosts, string hostName) : IAsyncDisposable
{
    private static readonly PolicyData TeamPolicy = PolicyData.LoadStored("preset: team\nsettings: {root_logins: ordinary}\n", out _)!;
    private static int _runCount;
    private readonly SandboxStepExecutor _executor = sandbox.CreateExecutor();
    private readonly string _workFolder = sandbox.CreateRequest("dev-flex", "true").WorkFolder;
    private readonly SshHost _host = hosts[hostName];
    private readonly Dictionary<string, string> _previewDigests = [];
    private readonly Dictionary<int, int> _attempts = [];
    private readonly Dictionary<(int Step, long Position), byte[]> _chunks = [];

    internal string Folder { get; } = $"/srv/t{Interlocked.Increment(ref _runCount)}";

    /// <summary>The folder's path on this machine.</summary>
    internal string LocalFolder => Directory.CreateDirectory(_host.Root + Folder).FullName;

    internal PolicyData Policy { get; init; } = TeamPolicy;

    internal int Port { get; init; } = 22;

    internal string RunKey { get; private set; } = "";

    internal CancellationToken StopToken { get; set; } = TestContext.Current.CancellationToken;

    internal ImmutableArray<PlannedStep> Steps { get; private set; }

    internal RecordingStepObserver Observer { get; private set; } = new();

    internal string Output => Observer.GetText("stdout") + Observer.GetText("stderr");

    /// <summary>The samples that the first step stored.</summary>
    internal MatchPage Matches => MatchPage.Deserialize(_chunks[(1, SavedObject.GetPosition(1, MatchPage.GetChunkNumber(0, 0)))])!;

    internal bool IsUnchanged => Observer.Chunks.Last(chunk => chunk.Type == "hosts").Hosts[0].IsUnchanged;

    internal static string FormatStep(string command, string fields = "") =>
        $"{{command: {JsonSerializer.Serialize(command)}, rollback: auto, {fields}}}";

    /// <summary>Starts a new run. Returns the reason why <c>auto</c> is refused, or null.</summary>
    internal string? Plan(string? become, params IEnumerable<string> steps)
    {
        var yaml = $"runbook_id: rb-t\nhosts: {hostName}\n{(become is null ? "" : $"become: {become}\n")}steps: [{string.Join(", ", steps)}]";
        var loaded = RunbookLoader.Load(yaml.Replace("@", Folder, StringComparison.Ordinal), RunbookFormat.Yaml);
        loaded.Problems.ShouldBeEmpty(yaml);
        var host = new InventoryHost
        {
            Name = hostName,
            Address = _host.Address,
            Port = Port,
            User = _host.User,
            KeyCredential = "cred-key",
            HostKeys = [_host.HostKey],
            Environment = TargetEnvironment.Prod,
        };
        Steps = PlanCompiler.Compile(new()
        {
            Runbook = loaded.Runbook!,
            Version = 1,
            RunbookDigest = "",
            Profile = EnvironmentProfile.ProdStandard,
            Policy = Policy,
            Inventory = TargetInventory.From(new Dictionary<string, InventoryHost> { [hostName] = host }),
        }).Plan!.Steps;
        _attempts.Clear();
        RunKey = $"{Interlocked.Increment(ref _runCount)}-0";
        return Steps.FirstOrDefault(step => step.Decision.Verdict == Verdict.Deny)?.Decision.Reason;
    }

    internal async Task<StepExecutionResult> RunAsync(int number, Func<StepExecution, StepExecution>? adjust = null)
    {
        var step = Steps[number - 1];
        _attempts[number] = _attempts.GetValueOrDefault(number) + 1;
        if (step.Preview is { } preview)
            step = step with { Values = [new(preview.Found, _previewDigests[preview.PreviewStepId])] };
        var execution = CreateExecution(step, new(RunKey) { Steps = [.. Steps.Skip(number).Select(later => later.Number)] });
        var result = await ExecuteAsync(adjust?.Invoke(execution) ?? execution);
        if (step.IsDryRun && result.Outcome == StepOutcome.Succeeded)
            _previewDigests[step.StepId!] = Observer.Chunks.Last(chunk => chunk.Type == "hosts").Hosts[0].Outputs[0].Value;
        return result;
    }

    internal Task<StepExecutionResult> RollBackAsync(int number, string? acceptedConflict = null, bool isConfirmed = true)
    {
        var scope = new HostChangeScope(RunKey) { Steps = [.. Enumerable.Range(1, number)], UnconfirmedHosts = isConfirmed ? [] : [hostName] };
        return ExecuteAsync(CreateExecution(Steps[number - 1], scope) with
        {
            IsRollback = true,
            AcceptedConflictId = acceptedConflict,
            SavedObjects = new((_, _) => throw new InvalidOperationException("hosts keep their own copies"), new(1), number, 1, TimeProvider.System),
        });
    }

    /// <summary>Runs a script in the folder with this machine's tools, as root.</summary>
    internal Task<string> ShellAsync(string script) =>
        SetupProgramRunner.RunAsync(LocalFolder, "sh", "-ec", script.Replace("@", Folder, StringComparison.Ordinal));

    public async ValueTask DisposeAsync() => await _executor.ReleaseSessionResourcesAsync(_workFolder);

    private StepExecution CreateExecution(PlannedStep step, HostChangeScope scope) =>
        HostStepFactory.CreateSshStep(step.Hosts, step.Command.Argv, _workFolder, File.ReadAllBytes(hosts.KeyFile)) with
        {
            Planned = step,
            Command = step.Command,
            ChangeScope = scope,
            CopyChunks = new(
                (request, _) => Task.FromResult(AccessChunk(request)), new(1), step.Number, _attempts.GetValueOrDefault(step.Number, 1),
                TimeProvider.System),
            EarlierSteps = Steps[..(step.Number - 1)],
            LaterSteps = Steps[step.Number..],
        };

    private SavedObject? AccessChunk(SavedObjectRequest request)
    {
        // A later attempt's list replaces the earlier one, as on the server.
        var offset = request.Position - SavedObject.GetPosition((int)SavedObject.GetAttempt(request.Position), 0);
        var key = (request.StepNumber, SavedObject.GetPosition(1, (int)offset));
        if (request.Action == SavedObjectAction.LoadChunk)
            return new(request.Position, _chunks[key]);
        _chunks[key] = request.Content;
        return null;
    }

    private Task<StepExecutionResult> ExecuteAsync(StepExecution execution)
    {
        Observer = new();
        return _executor.RunStepAsync(execution, Observer, StopToken);
    }
}
