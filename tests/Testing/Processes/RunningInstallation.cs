using System.Diagnostics;
using System.Net;
using System.Net.Http.Headers;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Testing.Facts;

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
    public const string NoSamplesPath = "/no/samples";

    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(180);
    private readonly Dictionary<string, string> _environment;
    private string _binariesRoot;
    private int _apiPort;
    private int _workerPort;

    private RunningInstallation(DataDirectory data, Dictionary<string, string> environment, string binariesRoot)
    {
        Data = data;
        _environment = environment;
        _binariesRoot = binariesRoot;
        _apiPort = int.Parse(environment.GetValueOrDefault("CAVRA_API_PORT", "0"), CultureInfo.InvariantCulture);
    }

    /// <summary>The data directory. It is deleted on dispose.</summary>
    public DataDirectory Data { get; }

    /// <summary>The process of the API server. <see cref="StartApiAsync"/> replaces it.</summary>
    public Process ApiProcess { get; private set; } = null!;

    /// <summary>The worker processes, keyed by worker ID.</summary>
    public Dictionary<string, Process> WorkerProcesses { get; } = [];

    /// <summary>Overrides the URL that a worker connects to, keyed by worker ID. Other workers connect directly to the worker port.</summary>
    public Dictionary<string, string> WorkerUrlOverrides { get; } = [];

    /// <summary>A command that <see cref="StartWorker"/> puts before the worker's own.</summary>
    public string[] WorkerWrapper { get; set; } = [];

    /// <summary>The process ID of the running PostgreSQL postmaster, or 0 if none is running.</summary>
    public int PostmasterPid
    {
        get
        {
            var pidFile = Directory
                .EnumerateFiles(Data.Root, "postmaster.pid", new EnumerationOptions { RecurseSubdirectories = true, IgnoreInaccessible = true })
                .FirstOrDefault();
            try
            {
                return pidFile is not null && int.TryParse(File.ReadLines(pidFile).FirstOrDefault(), out var pid) && File.Exists($"/proc/{pid}/stat")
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
    public static Task<RunningInstallation> StartAsync(
        int workerCount = 1,
        IReadOnlyDictionary<string, string>? environment = null,
        params string[] workerArguments
    ) => StartAsync(Directory.CreateTempSubdirectory("cavra-").FullName, workerCount, workerCount, environment, workerArguments);

    /// <summary>
    /// Starts an installation in an existing folder. Configures <paramref name="workerCount"/> workers, but starts only the first
    /// <paramref name="startedWorkerCount"/> of them.
    /// </summary>
    public static Task<RunningInstallation> StartAsync(
        string folder,
        int workerCount,
        int startedWorkerCount,
        IReadOnlyDictionary<string, string>? environment = null,
        params string[] workerArguments
    ) => StartAsync(RunningCluster.BinariesRoot, folder, workerCount, startedWorkerCount, environment, workerArguments);

    /// <summary>
    /// Starts an installation from the binaries of a specific build. <paramref name="binariesRoot"/> has one subfolder per project.
    /// </summary>
    public static async Task<RunningInstallation> StartAsync(
        string binariesRoot,
        string folder,
        int workerCount,
        int startedWorkerCount,
        IReadOnlyDictionary<string, string>? environment = null,
        params string[] workerArguments
    )
    {
        if (workerCount > 0) TestPrerequisites.RequireSandbox();
        var data = new DataDirectory(folder);
        File.SetUnixFileMode(data.Root, File.GetUnixFileMode(data.Root) | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute);
        var variables = new Dictionary<string, string>(environment ?? ImmutableDictionary<string, string>.Empty)
        {
            ["CAVRA_DATA"] = data.Root,
            ["CAVRA_WORKERS"] = workerCount.ToString(),
            ["CAVRA_SANDBOX__MAC"] = "available",
        };
        var installation = new RunningInstallation(data, variables, binariesRoot);
        try
        {
            await installation.StartApiAsync();
            for (var n = 1; n <= startedWorkerCount; n++) installation.StartWorker(DataDirectory.GetLocalWorkerId(n), workerArguments);
        }
        catch
        {
            await installation.DisposeAsync();
            throw;
        }

        return installation;
    }

    /// <summary>Starts the API server and waits until it is ready. A restart reuses the same ports.</summary>
    public async Task StartApiAsync()
    {
        File.Delete(Data.DevFilePath);
        ApiProcess = StartProcess("ApiHost", "api", new() { ["CAVRA_API_PORT"] = $"{_apiPort}", ["CAVRA_AGENT_PORT"] = $"{_workerPort}" }, []);
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(5) };
        var poller = new Poller(StartTimeout, TimeSpan.FromMilliseconds(50)) { DescribeState = () => ReadLogTail("api") };
        await poller.UntilAsync(async () =>
        {
            if (ApiProcess.HasExited) throw new InvalidOperationException($"the API host ended with {ApiProcess.ExitCode}:\n{ReadLogTail("api")}");
            if (DevFile.Read(Data.DevFilePath) is not { } devFile || !await IsReadyAsync(http, devFile)) return false;
            Dev = devFile;
            (_apiPort, _workerPort) = (new Uri(devFile.Api).Port, new Uri(devFile.Agent).Port);
            return true;
        }, "the API host to be ready");
    }

    /// <summary>Stops the server, and starts it from the current build with the same data. Workers keep their build until they restart.</summary>
    public async Task UpgradeServerAsync()
    {
        await StopAsync(ApiProcess);
        _binariesRoot = RunningCluster.BinariesRoot;
        await StartApiAsync();
    }

    public async Task RestartWorkerAsync(string id)
    {
        await StopAsync(WorkerProcesses[id]);
        StartWorker(id);
    }

    /// <summary>Starts or restarts a worker.</summary>
    public Process StartWorker(string id, params string[] arguments)
    {
        var workerFolder = Data.GetWorkerDirectory(id);
        return WorkerProcesses[id] = StartProcess(
            "WorkerAgent",
            id,
            [],
            [
                "--name",
                id,
                "--api",
                WorkerUrlOverrides.GetValueOrDefault(id, Dev.Agent),
                "--cert",
                Path.Combine(workerFolder, "worker.crt"),
                "--key",
                Path.Combine(workerFolder, "worker.key"),
                "--ca",
                Path.Combine(workerFolder, "ca.crt"),
                "--data",
                Path.Combine(workerFolder, "data"),
                "--capabilities",
                "shell,postgres,openssl",
                "--environments",
                "dev,staging,prod",
                "--segment",
                "local",
                "--log",
                Path.Combine(Data.LogsDirectory, id + ".log"),
                .. arguments,
            ],
            WorkerWrapper
        );
    }

    /// <summary>Starts a worker under the given user ID. That user owns only a folder with the worker's keys and data. Requires root.</summary>
    public Process StartWorkerAsUser(int userId, string id, params string[] arguments)
    {
        var folder = Directory.CreateDirectory(Path.Combine(Data.Root, $"{id}-{userId}")).FullName;
        string[] files = ["worker.crt", "worker.key", "ca.crt"];
        foreach (var file in files) File.Copy(Path.Combine(Data.GetWorkerDirectory(id), file), Path.Combine(folder, file));
        using (var chown = Process.Start("chown", ["-R", $"{userId}:{userId}", folder])) chown.WaitForExit();
        return WorkerProcesses[id] = StartProcess("WorkerAgent", id, new() { ["HOME"] = folder, ["TMPDIR"] = folder }, [
            "--name", id, "--api", Dev.Agent, "--cert", $"{folder}/worker.crt", "--key", $"{folder}/worker.key", "--ca", $"{folder}/ca.crt",
            "--data", $"{folder}/data", "--log", $"{folder}/worker.log", .. arguments],
            "setpriv", $"--reuid={userId}", $"--regid={userId}", "--clear-groups");
    }

    /// <summary>Creates an API client that uses the named token from dev.json.</summary>
    public HttpClient CreateClient(string tokenName = "operator")
    {
#pragma warning disable CA2000 // The client owns its handler.
        var http = new HttpClient(new SocketsHttpHandler { MaxConnectionsPerServer = 1024 })
        {
            BaseAddress = new Uri(Dev.Api),
            Timeout = TimeSpan.FromSeconds(100),
        };
#pragma warning restore CA2000
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", Dev.Tokens[tokenName]);
        return http;
    }

    /// <summary>Sends a signal such as <c>KILL</c> or <c>STOP</c> to a process.</summary>
    public static void SendSignal(Process process, string signal) => SendSignal(process.Id, signal);

    public static void SendSignal(int processId, string signal)
    {
        using var kill = Process.Start(
            new ProcessStartInfo("kill", [$"-{signal}", $"{processId}"]) { RedirectStandardError = true, UseShellExecute = false }
        )!;
        kill.WaitForExit();
    }

    /// <summary>Returns the last 30 lines of a process's output.</summary>
    public string ReadLogTail(string name)
    {
        var path = Path.Combine(Data.Root, name + ".out");
        return File.Exists(path) ? string.Join('\n', File.ReadLines(path).TakeLast(30)) : "(no output)";
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var worker in WorkerProcesses.Values.Where(w => !w.HasExited)) SendSignal(worker, "KILL");
        if (ApiProcess is { HasExited: false })
        {
            SendSignal(ApiProcess, "TERM");
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(20));
            try
            {
                await ApiProcess.WaitForExitAsync(timeout.Token);
            }
            catch (OperationCanceledException)
            {
                ApiProcess.Kill(entireProcessTree: true);
            }
        }

        await KillPostgresAsync();
        Directory.Delete(Data.Root, recursive: true);
    }

    private static Task StopAsync(Process process)
    {
        SendSignal(process, "TERM");
        return process.WaitForExitAsync().WaitAsync(StartTimeout);
    }

    // The API server normally stops its PostgreSQL, but a killed server leaves PostgreSQL running.
    private async Task KillPostgresAsync()
    {
        var pidFile = Directory.EnumerateFiles(Data.Root, "postmaster.pid", SearchOption.AllDirectories).FirstOrDefault();
        if (pidFile is null || !int.TryParse(File.ReadLines(pidFile).FirstOrDefault(), out var pid)) return;
        try
        {
            using var postmaster = Process.GetProcessById(pid);
            SendSignal(postmaster, "QUIT");
            await postmaster.WaitForExitAsync().WaitAsync(TimeSpan.FromSeconds(10));
        }
        catch (ArgumentException)
        {
            // The process has already exited.
        }
    }

    private static async Task<bool> IsReadyAsync(HttpClient http, DevFile devFile)
    {
        try
        {
            using var response = await http.GetAsync(new Uri(new Uri(devFile.Api), "/readyz"));
            return response.StatusCode == HttpStatusCode.OK;
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            // The server is not listening yet or the request timed out. The caller retries until the start timeout.
            return false;
        }
    }

    private Process StartProcess(
        string project, string name, Dictionary<string, string> environment, string[] arguments, params string[] wrapperCommand)
    {
        var assembly = Path.Combine(_binariesRoot, project, RunningCluster.BuildConfiguration, $"Cavra.Actors.{project}.dll");
        if (!File.Exists(assembly)) throw new FileNotFoundException("not built: run ./cavra up or dotnet build first", assembly);
        // Redirect output to a file instead of a pipe. A killed parent then cannot block its children, and the output stays available.
        const string redirectScript = "out=\"$1\"; shift; exec \"$@\" >>\"$out\" 2>&1 </dev/null";
        string[] command = [.. wrapperCommand, "dotnet", assembly, .. arguments];
        var startInfo = new ProcessStartInfo("/bin/sh", ["-c", redirectScript, "sh", Path.Combine(Data.Root, name + ".out"), .. command]);
        foreach (var (key, value) in _environment.Concat(environment)) startInfo.Environment[key] = value;
        return Process.Start(startInfo)!;
    }
}
