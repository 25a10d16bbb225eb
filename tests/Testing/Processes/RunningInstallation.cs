using System.Diagnostics;
using System.Net;
using System.Net.Http.Headers;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Testing;

/// <summary>
/// The real API host and real workers as processes of their own, on free ports and a data directory of their own: what <c>./cavra up</c> starts,
/// without its supervisor, so that a test may kill any of them and start it again.
/// </summary>
public sealed class RunningInstallation : IAsyncDisposable
{
    /// <summary>
    /// <c>CAVRA_RUNBOOKS</c> of hosts whose tests bring their own runbooks: reading all samples for each tenant takes a fifth of a start.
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

    /// <summary>The data directory; removed at the end.</summary>
    public DataDirectory Data { get; }

    /// <summary>The API host's process; replaced by <see cref="StartApi"/>.</summary>
    public Process Api { get; private set; } = null!;

    /// <summary>The workers' processes by id.</summary>
    public Dictionary<string, Process> Workers { get; } = [];

    /// <summary>Addresses at which workers find the agent port, where they are not the port's own.</summary>
    public Dictionary<string, string> Routes { get; } = [];

    /// <summary>The postmaster that runs now; 0 when none does.</summary>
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

    /// <summary>The addresses and tokens.</summary>
    public DevFile Dev { get; private set; } = null!;

    /// <summary>Starts an API host and so many workers; ready when it returns.</summary>
    public static Task<RunningInstallation> Start(
        int workers = 1,
        IReadOnlyDictionary<string, string>? environment = null,
        params string[] workerArguments
    ) => Start(Directory.CreateTempSubdirectory("cavra-").FullName, workers, workers, environment, workerArguments);

    /// <summary>The same in a folder that is there; of the workers that may be started only the first few are.</summary>
    public static Task<RunningInstallation> Start(
        string folder,
        int workers,
        int started,
        IReadOnlyDictionary<string, string>? environment = null,
        params string[] workerArguments
    ) => Start(RunningCluster.Programs, folder, workers, started, environment, workerArguments);

    /// <summary>The same with the programs of another build: a folder with one for each project.</summary>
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

    /// <summary>Starts the API host (again) on the same ports and waits until it is ready.</summary>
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

    /// <summary>Starts a worker (again).</summary>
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

    /// <summary>Starts a worker as a user of this number, who owns nothing but a folder with the worker's keys and data. Only root can.</summary>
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

    /// <summary>A client with one of dev.json's tokens.</summary>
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

    /// <summary>Sends a signal, e.g. <c>KILL</c>, <c>STOP</c>.</summary>
    public static void Signal(Process process, string signal) => Signal(process.Id, signal);

    /// <summary>Sends a signal to a process by its id.</summary>
    public static void Signal(int process, string signal)
    {
        using var kill = Process.Start(
            new ProcessStartInfo("kill", [$"-{signal}", $"{process}"]) { RedirectStandardError = true, UseShellExecute = false }
        )!;
        kill.WaitForExit();
    }

    /// <summary>The last lines that a process wrote.</summary>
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

    // The host stops its PostgreSQL; one whose host was killed is still there.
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
            // Ended meanwhile.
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
            // Not listening yet, or no answer in time: asked again until the start's own bound.
            return false;
        }
    }

    private Process Launch(string project, string name, Dictionary<string, string> environment, string[] arguments, params string[] through)
    {
        var assembly = Path.Combine(_programs, project, RunningCluster.Configuration, $"Cavra.Actors.{project}.dll");
        if (!File.Exists(assembly)) throw new FileNotFoundException("not built: run ./cavra up or dotnet build first", assembly);
        // A file, not a pipe: a killed parent must not block its children, and the output is there to read afterwards.
        const string toFile = "out=\"$1\"; shift; exec \"$@\" >>\"$out\" 2>&1 </dev/null";
        string[] command = [.. through, "dotnet", assembly, .. arguments];
        var start = new ProcessStartInfo("/bin/sh", ["-c", toFile, "sh", Path.Combine(Data.Root, name + ".out"), .. command]);
        foreach (var (key, value) in _environment.Concat(environment)) start.Environment[key] = value;
        return Process.Start(start)!;
    }
}
