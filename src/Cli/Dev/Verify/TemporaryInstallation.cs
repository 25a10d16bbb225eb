using System.Net.Http.Headers;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Verify;

/// <summary>
/// A temporary Cavra instance in a new directory that is deleted on disposal. It inherits only policy and sandbox settings from the
/// environment, so it never touches a configured database, identity provider or notification provider.
/// </summary>
internal sealed class TemporaryInstallation : IAsyncDisposable
{
    private const int WaitTimeoutSeconds = 60;
    private static readonly string[] InheritedVariablePrefixes = ["CAVRA_POLICY__", "CAVRA_OPA__", "CAVRA_SANDBOX__", "CAVRA_HOME"];
    private readonly string _folder;
    private readonly CancellationTokenSource _shutdown;
    private readonly Task<int> _supervisorTask;
    private readonly DataDirectory _data;
    private readonly CliContext _context;
    private readonly DataDirectoryLock _instanceLock;
    private readonly int _workerCount;
    private DevFile _devFile = null!;

    private TemporaryInstallation(
        CliContext context,
        IEnumerable<KeyValuePair<string, string>> extraSettings,
        bool restartsWorkers,
        CancellationToken cancellationToken
    )
    {
        _folder = Directory.CreateTempSubdirectory("cavra-verify-").FullName;
        // The PostgreSQL system user must be able to traverse this directory.
        File.SetUnixFileMode(_folder, File.GetUnixFileMode(_folder) | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute);
        _shutdown = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var settings = new Dictionary<string, string>(extraSettings)
        {
            ["CAVRA_DATA"] = Path.Combine(_folder, "data"),
            ["CAVRA_API_PORT"] = "0",
            ["CAVRA_AGENT_PORT"] = "0",
        };
        // Child processes inherit this process's environment, so change it directly.
        foreach (var name in Environment.GetEnvironmentVariables().Keys.Cast<string>().Where(IsExcludedVariable))
            Environment.SetEnvironmentVariable(name, null);
        foreach (var (name, value) in settings)
            Environment.SetEnvironmentVariable(name, value);
        _context = context with
        {
            Out = TextWriter.Null,
            GetVariable = name => settings.TryGetValue(name, out var overridden)
                ? overridden
                : IsExcludedVariable(name) ? null : context.GetVariable(name),
            CancellationToken = _shutdown.Token,
        };
        var instanceSettings = LocalInstanceSettings.Load(_context, null);
        _data = instanceSettings.Data;
        _workerCount = instanceSettings.WorkerCount;
        _instanceLock = DataDirectoryLock.TryAcquire(_data)!;
        var installation = new LocalInstallation(_context, instanceSettings, ServerAssemblyPaths.LocateAssemblies());
        _supervisorTask = RunSupervisorAsync(new LocalInstanceSupervisor(_context, installation) { RestartsWorkers = restartsWorkers });
    }

    /// <summary>Starts a temporary instance and waits until it is ready.</summary>
    /// <param name="settings">Environment variables to set in addition to the data directory and ports.</param>
    /// <param name="restartsWorkers">Whether workers are restarted when they exit.</param>
    /// <exception cref="CliFailureException">The instance failed to start.</exception>
    internal static async Task<TemporaryInstallation> StartAsync(
        CliContext context, Dictionary<string, string> settings, bool restartsWorkers, CancellationToken cancellationToken)
    {
        var scratch = new TemporaryInstallation(context, settings, restartsWorkers, cancellationToken);
        try
        {
            await scratch.WaitUntilReadyAsync();
            return scratch;
        }
        catch
        {
            await scratch.DisposeAsync();
            throw;
        }
    }

    internal int FirstWorkerPid => GetWorkerPid(DataDirectory.GetLocalWorkerId(1));

    internal int GetWorkerPid(string workerId)
    {
        var processes = PidsFile.Read(_data.PidsFilePath)!.Workers;
        return processes[Enumerable.Range(0, processes.Length).First(i => DataDirectory.GetLocalWorkerId(i + 1) == workerId)];
    }

    /// <summary>Creates an API client for a development identity. An unknown identity name is used as the bearer token itself.</summary>
    internal ApiClient CreateApiClient(string identity) =>
        new(new ApiConnectionSettings(new Uri(_devFile.Api), _devFile.Tokens.TryGetValue(identity, out var token) ? token : identity));

    internal async Task SaveRunbookAsync(string id, string yaml, CancellationToken cancellationToken)
    {
        using var admin = CreateApiClient("admin");
        using var text = new StringContent(yaml, Encoding.UTF8, "application/yaml");
        await admin.Client.Runbooks[id].PutAsync(text, cancellationToken);
    }

    /// <summary>Saves a credential in the <c>dev</c> environment.</summary>
    internal async Task SaveCredentialAsync(string id, string value, CancellationToken cancellationToken)
    {
        using var admin = CreateApiClient("admin");
        using var body = new ByteArrayContent(Encoding.UTF8.GetBytes(value))
        {
            Headers = { ContentType = new MediaTypeHeaderValue("application/octet-stream") },
        };
        await admin.Client.Credentials[id].PutAsync(body, new() { Scope = "dev" }, cancellationToken);
    }

    /// <summary>Starts a session and returns its ID.</summary>
    internal async Task<long> StartSessionAsync(
        ApiClient requester,
        string runbook,
        string ticket,
        CancellationToken cancellationToken,
        string? input = null,
        string? idempotencyKey = null
    )
    {
        var request = new ExecutionRequest { RunbookId = runbook, TicketId = ticket, EnvironmentProfile = "dev-flex" };
        if (input is not null) request.Inputs = [new("text", input)];
        var session = await requester.Client.Executions.PostAsync(request, new() { IdempotencyKey = idempotencyKey }, cancellationToken);
        return session.SessionId;
    }

    /// <summary>Polls until the session is in one of the given states, and returns the session.</summary>
    internal async Task<SessionView> WaitForSessionStateAsync(long sessionId, CancellationToken cancellationToken, params string[] states)
    {
        using var viewer = CreateApiClient("viewer");
        var startedAt = _context.Time.GetTimestamp();
        while (true)
        {
            var session = await viewer.Client.Executions[sessionId].GetAsync(cancellationToken);
            if (states.Contains(session.State)) return session;
            if (_context.Time.GetElapsedTime(startedAt).TotalSeconds > WaitTimeoutSeconds)
                throw new MisuseNotStoppedException($"run {sessionId} is {session.State} after {WaitTimeoutSeconds} s: {session.Detail}");
            await _context.Delay(TimeSpan.FromMilliseconds(200), cancellationToken);
        }
    }

    /// <summary>Polls until the session's first step is running.</summary>
    internal async Task WaitForFirstStepRunningAsync(long sessionId, CancellationToken cancellationToken)
    {
        var startedAt = _context.Time.GetTimestamp();
        while (true)
        {
            var session = await WaitForSessionStateAsync(sessionId, cancellationToken, "executing", "paused", "completed", "failed");
            if (session.Steps[0].State == "running") return;
            if (session.State != "executing" || _context.Time.GetElapsedTime(startedAt).TotalSeconds > WaitTimeoutSeconds)
                throw new MisuseNotStoppedException($"the step in run {sessionId} never reached the running state");
            await _context.Delay(TimeSpan.FromMilliseconds(100), cancellationToken);
        }
    }

    internal async Task<string> GetStepOutputAsync(long sessionId, int step, CancellationToken cancellationToken)
    {
        using var viewer = CreateApiClient("viewer");
        return Encoding.UTF8.GetString(await viewer.Client.Executions[sessionId].Steps[step].Output.GetAsync(cancellationToken));
    }

    public async ValueTask DisposeAsync()
    {
        await _shutdown.CancelAsync();
        await _supervisorTask;
        _shutdown.Dispose();
        _instanceLock.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static bool IsExcludedVariable(string name) =>
        name.StartsWith("CAVRA_", StringComparison.OrdinalIgnoreCase)
            && !InheritedVariablePrefixes.Any(k => name.StartsWith(k, StringComparison.OrdinalIgnoreCase));

    private static async Task<int> RunSupervisorAsync(LocalInstanceSupervisor supervisor)
    {
        using (supervisor) return await supervisor.RunAsync();
    }

    private async Task WaitUntilReadyAsync()
    {
        var startedAt = _context.Time.GetTimestamp();
        while (
            DevFile.Read(_data.DevFilePath) is not { } devFile
            || !await InstanceReadinessWaiter.WaitForWorkersAsync(
                _context, _devFile = devFile, _workerCount, TimeSpan.FromSeconds(1), _shutdown.Token)
        )
        {
            // If startup failed, awaiting the task rethrows the original error.
            if (_supervisorTask.IsCompleted) await _supervisorTask;
            if (_supervisorTask.IsCompleted || _context.Time.GetElapsedTime(startedAt) > TimeSpan.FromMinutes(2))
                throw new CliFailureException("the temporary instance did not start within 2 minutes.");
            await _context.Delay(TimeSpan.FromMilliseconds(100), _shutdown.Token);
        }
    }
}
