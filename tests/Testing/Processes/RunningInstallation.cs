using System.Diagnostics;
using System.Net;
using System.Net.Http.Headers;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Testing;

/// <summary>
/// Runs a real API server and real workers as separate processes, on free ports and with their own data directory. Matches
/// <c>./cavra up</c> without the supervisor, so that a test can kill and restart any process.
/// </summary>
public sealed class RunningInstallation : IAsyncDisposable
{
    /// <summary>
    /// A <c>CAVRA_RUNBOOKS</c> value for tests that supply their own runbooks. Loading all samples for each tenant takes a fifth of the
    /// startup time.
    /// </summary>
    public const string NoSamples = "/no/samples";

    private static readonly TimeSpan StartBound = TimeSpan.FromSeconds(180);
    private readonly Dictionary<string, string> _environment;
    private readonly string _programs;
    private int _apiPort;
    private int _agentPort;

    private RunningInstallation(DataDirectory data, Dictionary<string, string> environment, string programs)
    {
        Data = data;
        _environment = environment;
        _programs = programs;
    }

    /// <summary>The data directory. It is deleted on dispose.</summary>
    public DataDirectory Data { get; }

    /// <summary>The process of the API server. <see cref="StartApi"/> replaces it.</summary>
    public Process Api { get; private set; } = null!;

    /// <summary>The worker processes, keyed by worker ID.</summary>
    public Dictionary<string, Process> Workers { get; } = [];

    /// <summary>Overrides the URL that a worker connects to, keyed by worker ID. Other workers connect directly to the worker port.</summary>
    public Dictionary<string, string> Routes { get; } = [];

    /// <summary>The process ID of the running PostgreSQL postmaster, or 0 if none is running.</summary>
    public int Postmaster
    {
        get
        {
            var found = Directory
                .EnumerateFiles(Data.Root, "postmaster.pid", new EnumerationOptions { RecurseSubdirectories = true, IgnoreInaccessible = true })
                .FirstOrDefault();
            try
            {
                return found is not null && int.TryParse(File.ReadLines(found).FirstOrDefault(), out var pid) && File.Exists($"/proc/{pid}/stat")
                    ? pid
                    : 0;
            }
            catch (IOException)
            {
                return 0;
            }
        }
    }

    /// <summary>The URLs and tokens from dev.json.</summary>
    public DevFile Dev { get; private set; } = null!;

    /// <summary>Starts an API server and the given number of workers. Returns when the server is ready.</summary>
    public static Task<RunningInstallation> Start(
        int workers = 1,
        IReadOnlyDictionary<string, string>? environment = null,
        params string[] workerArguments
    ) => Start(Directory.CreateTempSubdirectory("cavra-").FullName, workers, workers, environment, workerArguments);

    /// <summary>
    /// Starts an installation in an existing folder. Configures <paramref name="workers"/> workers, but starts only the first
    /// <paramref name="started"/> of them.
    /// </summary>
    public static Task<RunningInstallation> Start(
        string folder,
        int workers,
        int started,
        IReadOnlyDictionary<string, string>? environment = null,
        params string[] workerArguments
    ) => Start(RunningCluster.Programs, folder, workers, started, environment, workerArguments);

    /// <summary>
    /// Starts an installation from the binaries of a specific build. <paramref name="programs"/> has one subfolder per project.
    /// </summary>
    public static async Task<RunningInstallation> Start(
        string programs,
        string folder,
        int workers,
        int started,
        IReadOnlyDictionary<string, string>? environment = null,
        params string[] workerArguments
    )
    {
        var data = new DataDirectory(folder);
        File.SetUnixFileMode(data.Root, File.GetUnixFileMode(data.Root) | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute);
        var all = new Dictionary<string, string>(environment ?? ImmutableDictionary<string, string>.Empty)
        {
            ["CAVRA_DATA"] = data.Root,
            ["CAVRA_WORKERS"] = workers.ToString(),
            ["CAVRA_SANDBOX__MAC"] = "available",
        };
        var installation = new RunningInstallation(data, all, programs);
        try
        {
            await installation.StartApi();
            for (var n = 1; n <= started; n++) installation.StartWorker(DataDirectory.GetLocalWorkerId(n), workerArguments);
        }
        catch
        {
            await installation.DisposeAsync();
            throw;
        }

        return installation;
    }

    /// <summary>Starts the API server and waits until it is ready. A restart reuses the same ports.</summary>
    public async Task StartApi()
    {
        File.Delete(Data.DevFilePath);
        Api = Launch("ApiHost", "api", new() { ["CAVRA_API_PORT"] = $"{_apiPort}", ["CAVRA_AGENT_PORT"] = $"{_agentPort}" }, []);
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(5) };
        var poller = new Poller(StartBound, TimeSpan.FromMilliseconds(50)) { DescribeState = () => LogTail("api") };
        await poller.UntilAsync(async () =>
        {
            if (Api.HasExited) throw new InvalidOperationException($"the API host ended with {Api.ExitCode}:\n{LogTail("api")}");
            if (DevFile.Read(Data.DevFilePath) is not { } dev || !await IsReady(http, dev)) return false;
            Dev = dev;
            (_apiPort, _agentPort) = (new Uri(dev.Api).Port, new Uri(dev.Agent).Port);
            return true;
        }, "the API host to be ready");
    }

    /// <summary>Starts or restarts a worker.</summary>
    public Process StartWorker(string id, params string[] arguments)
    {
        var keys = Data.GetWorkerDirectory(id);
        return Workers[id] = Launch(
            "WorkerAgent",
            id,
            [],
            [
                "--name",
                id,
                "--api",
                Routes.GetValueOrDefault(id, Dev.Agent),
                "--cert",
                Path.Combine(keys, "worker.crt"),
                "--key",
                Path.Combine(keys, "worker.key"),
                "--ca",
                Path.Combine(keys, "ca.crt"),
                "--data",
                Path.Combine(keys, "data"),
                "--capabilities",
                "shell,postgres,openssl",
                "--environments",
                "dev,staging,prod",
                "--segment",
                "local",
                "--log",
                Path.Combine(Data.LogsDirectory, id + ".log"),
                .. arguments,
            ]
        );
    }

    /// <summary>Starts a worker under the given user ID. That user owns only a folder with the worker's keys and data. Requires root.</summary>
    public Process StartWorkerAs(int user, string id, params string[] arguments)
    {
        var folder = Directory.CreateDirectory(Path.Combine(Data.Root, $"{id}-{user}")).FullName;
        string[] files = ["worker.crt", "worker.key", "ca.crt"];
        foreach (var file in files) File.Copy(Path.Combine(Data.GetWorkerDirectory(id), file), Path.Combine(folder, file));
        using (var give = Process.Start("chown", ["-R", $"{user}:{user}", folder])) give.WaitForExit();
        return Workers[id] = Launch("WorkerAgent", id, new() { ["HOME"] = folder, ["TMPDIR"] = folder }, [
            "--name", id, "--api", Dev.Agent, "--cert", $"{folder}/worker.crt", "--key", $"{folder}/worker.key", "--ca", $"{folder}/ca.crt",
            "--data", $"{folder}/data", "--log", $"{folder}/worker.log", .. arguments],
            "setpriv", $"--reuid={user}", $"--regid={user}", "--clear-groups");
    }

    /// <summary>Creates an API client that uses the named token from dev.json.</summary>
    public HttpClient Client(string token = "operator")
    {
#pragma warning disable CA2000 // The client owns its handler.
        var http = new HttpClient(new SocketsHttpHandler { MaxConnectionsPerServer = 1024 })
        {
            BaseAddress = new Uri(Dev.Api),
            Timeout = TimeSpan.FromSeconds(100),
        };
#pragma warning restore CA2000
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", Dev.Tokens[token]);
        return http;
    }

    /// <summary>Sends a signal such as <c>KILL</c> or <c>STOP</c> to a process.</summary>
    public static void Signal(Process process, string signal) => Signal(process.Id, signal);

    public static void Signal(int process, string signal)
    {
        using var kill = Process.Start(
            new ProcessStartInfo("kill", [$"-{signal}", $"{process}"]) { RedirectStandardError = true, UseShellExecute = false }
        )!;
        kill.WaitForExit();
    }

    /// <summary>Returns the last 30 lines of a process's output.</summary>
    public string LogTail(string name)
    {
        var path = Path.Combine(Data.Root, name + ".out");
        return File.Exists(path) ? string.Join('\n', File.ReadLines(path).TakeLast(30)) : "(no output)";
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var worker in Workers.Values.Where(w => !w.HasExited)) Signal(worker, "KILL");
        if (Api is { HasExited: false })
        {
            Signal(Api, "TERM");
            using var bound = new CancellationTokenSource(TimeSpan.FromSeconds(20));
            try
            {
                await Api.WaitForExitAsync(bound.Token);
            }
            catch (OperationCanceledException)
            {
                Api.Kill(entireProcessTree: true);
            }
        }

        await KillPostgres();
        Directory.Delete(Data.Root, recursive: true);
    }

    // The API server normally stops its PostgreSQL, but a killed server leaves PostgreSQL running.
    private async Task KillPostgres()
    {
        var found = Directory.EnumerateFiles(Data.Root, "postmaster.pid", SearchOption.AllDirectories).FirstOrDefault();
        if (found is null || !int.TryParse(File.ReadLines(found).FirstOrDefault(), out var pid)) return;
        try
        {
            using var postmaster = Process.GetProcessById(pid);
            Signal(postmaster, "QUIT");
            await postmaster.WaitForExitAsync().WaitAsync(TimeSpan.FromSeconds(10));
        }
        catch (ArgumentException)
        {
            // The process has already exited.
        }
    }

    private static async Task<bool> IsReady(HttpClient http, DevFile dev)
    {
        try
        {
            using var answer = await http.GetAsync(new Uri(new Uri(dev.Api), "/readyz"));
            return answer.StatusCode == HttpStatusCode.OK;
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            // The server is not listening yet or the request timed out. The caller retries until the start timeout.
            return false;
        }
    }

    private Process Launch(string project, string name, Dictionary<string, string> environment, string[] arguments, params string[] through)
    {
        var assembly = Path.Combine(_programs, project, RunningCluster.Configuration, $"Cavra.Actors.{project}.dll");
        if (!File.Exists(assembly)) throw new FileNotFoundException("not built: run ./cavra up or dotnet build first", assembly);
        // Redirect output to a file instead of a pipe. A killed parent then cannot block its children, and the output stays available.
        const string toFile = "out=\"$1\"; shift; exec \"$@\" >>\"$out\" 2>&1 </dev/null";
        string[] command = [.. through, "dotnet", assembly, .. arguments];
        var start = new ProcessStartInfo("/bin/sh", ["-c", toFile, "sh", Path.Combine(Data.Root, name + ".out"), .. command]);
        foreach (var (key, value) in _environment.Concat(environment)) start.Environment[key] = value;
        return Process.Start(start)!;
    }
}
