using System.Net.Http.Headers;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Dev.Up;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Verify;

/// <summary>
/// A temporary Cavra instance in a new directory that is deleted on disposal. It inherits only policy and sandbox settings from the
/// environment, so it never touches a configured database, identity provider or notification provider.
/// </summary>
internal sealed class ScratchInstallation : IAsyncDisposable
{
    private const int Patience = 60;
    private static readonly string[] Kept = ["CAVRA_POLICY__", "CAVRA_OPA__", "CAVRA_SANDBOX__", "CAVRA_HOME"];
    private readonly string _folder;
    private readonly CancellationTokenSource _end;
    private readonly Task<int> _running;
    private readonly DataDirectory _data;
    private readonly CliContext _context;
    private readonly UpLock _held;
    private readonly int _workers;
    private DevFile _dev = null!;

    private ScratchInstallation(
        CliContext context,
        IEnumerable<KeyValuePair<string, string>> more,
        bool restartsWorkers,
        CancellationToken cancellationToken
    )
    {
        _folder = Directory.CreateTempSubdirectory("cavra-verify-").FullName;
        // The PostgreSQL system user must be able to traverse this directory.
        File.SetUnixFileMode(_folder, File.GetUnixFileMode(_folder) | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute);
        _end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var settings = new Dictionary<string, string>(more)
        {
            ["CAVRA_DATA"] = Path.Combine(_folder, "data"),
            ["CAVRA_API_PORT"] = "0",
            ["CAVRA_AGENT_PORT"] = "0",
        };
        // Child processes inherit this process's environment, so change it directly.
        foreach (var name in Environment.GetEnvironmentVariables().Keys.Cast<string>().Where(IsForeign))
            Environment.SetEnvironmentVariable(name, null);
        foreach (var (name, value) in settings)
            Environment.SetEnvironmentVariable(name, value);
        _context = context with
        {
            Out = TextWriter.Null,
            Variable = name => settings.TryGetValue(name, out var own) ? own : IsForeign(name) ? null : context.Variable(name),
            Stop = _end.Token,
        };
        var up = UpSettings.Read(_context, null);
        _data = up.Data;
        _workers = up.Workers;
        _held = UpLock.TryTake(_data)!;
        var installation = new LocalInstallation(_context, up, Programs.Find());
        _running = Run(new Supervisor(_context, installation) { RestartsWorkers = restartsWorkers });
    }

    /// <summary>Starts a temporary instance and waits until it is ready.</summary>
    /// <param name="settings">Environment variables to set in addition to the data directory and ports.</param>
    /// <param name="restartsWorkers">Whether workers are restarted when they exit.</param>
    /// <exception cref="CliFailureException">The instance failed to start.</exception>
    internal static async Task<ScratchInstallation> Start(
        CliContext context, Dictionary<string, string> settings, bool restartsWorkers, CancellationToken cancellationToken)
    {
        var scratch = new ScratchInstallation(context, settings, restartsWorkers, cancellationToken);
        try
        {
            await scratch.AwaitStart();
            return scratch;
        }
        catch
        {
            await scratch.DisposeAsync();
            throw;
        }
    }

    internal int Worker => ProcessOf(DataDirectory.LocalWorkerId(1));

    internal int ProcessOf(string worker)
    {
        var processes = PidsFile.Read(_data.PidsFile)!.Workers;
        return processes[Enumerable.Range(0, processes.Length).First(i => DataDirectory.LocalWorkerId(i + 1) == worker)];
    }

    /// <summary>Creates an API client for a development identity. An unknown identity name is used as the bearer token itself.</summary>
    internal ApiClient As(string identity) =>
        new(new ApiTarget(new Uri(_dev.Api), _dev.Tokens.TryGetValue(identity, out var token) ? token : identity));

    internal async Task Put(string id, string yaml, CancellationToken cancellationToken)
    {
        using var admin = As("admin");
        using var text = new StringContent(yaml, Encoding.UTF8, "application/yaml");
        await admin.SendAsync(HttpMethod.Put, "/api/v1/runbooks/" + id, text, cancellationToken);
    }

    /// <summary>Saves a credential in the <c>dev</c> environment.</summary>
    internal async Task PutSecret(string id, string value, CancellationToken cancellationToken)
    {
        using var admin = As("admin");
        using var body = new ByteArrayContent(Encoding.UTF8.GetBytes(value))
        {
            Headers = { ContentType = new MediaTypeHeaderValue("application/octet-stream") },
        };
        await admin.SendAsync(HttpMethod.Put, $"/api/v1/credentials/{id}?scope=dev", body, cancellationToken);
    }

    /// <summary>Starts a session and returns its ID.</summary>
    internal async Task<long> Run(
        ApiClient asker,
        string runbook,
        string ticket,
        CancellationToken cancellationToken,
        string? input = null,
        string? key = null
    )
    {
        var session = await asker.PostAsync("/api/v1/executions", json =>
        {
            json.WriteString("runbook_id", runbook);
            json.WriteString("ticket_id", ticket);
            json.WriteString("environment_profile", "dev-flex");
            if (input is null) return;
            json.WriteStartObject("inputs");
            json.WriteString("text", input);
            json.WriteEndObject();
        }, key ?? RunStart.NewKey(), cancellationToken);
        return session.Number("session_id")!.Value;
    }

    /// <summary>Polls until the session is in one of the given states, and returns the session.</summary>
    internal async Task<JsonElement> Until(long run, CancellationToken cancellationToken, params string[] states)
    {
        using var viewer = As("viewer");
        var began = _context.Time.GetTimestamp();
        while (true)
        {
            var session = await viewer.GetAsync($"/api/v1/executions/{run}", cancellationToken);
            if (states.Contains(session.Text("state"))) return session;
            if (_context.Time.GetElapsedTime(began).TotalSeconds > Patience)
                throw new NotStoppedException($"run {run} is {session.Text("state")} after {Patience} s: {session.Text("detail")}");
            await _context.Delay(TimeSpan.FromMilliseconds(200), cancellationToken);
        }
    }

    /// <summary>Polls until the session's first step is running.</summary>
    internal async Task UntilStepRuns(long run, CancellationToken cancellationToken)
    {
        var began = _context.Time.GetTimestamp();
        while (true)
        {
            var session = await Until(run, cancellationToken, "executing", "paused", "completed", "failed");
            if (session.Items("steps").First().Text("state") == "running") return;
            if (session.Text("state") != "executing" || _context.Time.GetElapsedTime(began).TotalSeconds > Patience)
                throw new NotStoppedException($"the step in run {run} never reached the running state");
            await _context.Delay(TimeSpan.FromMilliseconds(100), cancellationToken);
        }
    }

    internal async Task<string> Output(long run, int step, CancellationToken cancellationToken)
    {
        using var viewer = As("viewer");
        return Encoding.UTF8.GetString(await viewer.BytesAsync($"/api/v1/executions/{run}/steps/{step}/output", cancellationToken));
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _running;
        _end.Dispose();
        _held.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static bool IsForeign(string name) =>
        name.StartsWith("CAVRA_", StringComparison.OrdinalIgnoreCase) && !Kept.Any(k => name.StartsWith(k, StringComparison.OrdinalIgnoreCase));

    private static async Task<int> Run(Supervisor supervisor)
    {
        using (supervisor) return await supervisor.RunAsync();
    }

    private async Task AwaitStart()
    {
        var began = _context.Time.GetTimestamp();
        while (
            DevFile.Read(_data.DevFile) is not { } dev
            || !await Readiness.WaitForWorkersAsync(_context, _dev = dev, _workers, TimeSpan.FromSeconds(1), _end.Token)
        )
        {
            // If startup failed, awaiting the task rethrows the original error.
            if (_running.IsCompleted) await _running;
            if (_running.IsCompleted || _context.Time.GetElapsedTime(began) > TimeSpan.FromMinutes(2))
                throw new CliFailureException("the temporary instance did not start within 2 minutes.");
            await _context.Delay(TimeSpan.FromMilliseconds(100), _end.Token);
        }
    }
}
