using System.Diagnostics;
using System.Net.Http.Headers;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Testing.Facts;

namespace Cavra.Actors.Testing;

/// <summary>
/// Runs <c>cavra cluster up</c> as a process: two silos, two API servers, two workers and PostgreSQL. A test may kill any of them. The
/// servers use mutual TLS with certificates from <c>deploy/compose/prepare</c>.
/// </summary>
public sealed class RunningCluster : IAsyncDisposable
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(4);
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-cluster-").FullName;
    private readonly List<string> _outputLines = [];
    private readonly Process _supervisor;

    private RunningCluster(IReadOnlyDictionary<string, string> environment, string binariesRoot, string[] arguments)
    {
        // The PostgreSQL user must be able to traverse this folder.
        File.SetUnixFileMode(_folder, File.GetUnixFileMode(_folder) | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute);
        var cli = Path.Combine(binariesRoot, "Cli", BuildConfiguration, "Cavra.Actors.Cli.dll");
        var startInfo = new ProcessStartInfo("dotnet", [cli, "cluster", "up", .. arguments])
        {
            WorkingDirectory = _folder,
            UseShellExecute = false,
            RedirectStandardOutput = true,
        };
        startInfo.Environment["CAVRA_API_PORT"] = "0";
        startInfo.Environment["CAVRA_AGENT_PORT"] = "0";
        startInfo.Environment.Remove("CAVRA_DATA");
        CreateCertificates();
        startInfo.Environment["CAVRA_CLUSTER__TLS__CERT"] = CertificatePath;
        startInfo.Environment["CAVRA_CLUSTER__TLS__KEY"] = KeyPath;
        startInfo.Environment["CAVRA_CLUSTER__TLS__CA"] = Path.Combine(CertificateFolder, "cluster-ca.crt");
        foreach (var (name, value) in environment) startInfo.Environment[name] = value;
        _supervisor = Process.Start(startInfo)!;
        _supervisor.OutputDataReceived += (_, line) =>
        {
            lock (_outputLines) _outputLines.Add(line.Data ?? "(end)");
        };
        _supervisor.BeginOutputReadLine();
    }

    /// <summary>The data directory that all processes share. It is deleted on dispose.</summary>
    public DataDirectory Data => DataDirectory.FromConfiguredPath(null, _folder);

    /// <summary>The path of the certificate that the servers use for mutual TLS.</summary>
    public string CertificatePath => Path.Combine(CertificateFolder, "cluster.crt");

    /// <summary>The path of the private key for <see cref="CertificatePath"/>.</summary>
    public string KeyPath => Path.Combine(CertificateFolder, "cluster.key");

    private string CertificateFolder => Path.Combine(_folder, "certificates");

    public IReadOnlyList<Uri> ApiUrls { get; private set; } = [];

    /// <summary>Development tokens by name.</summary>
    public IReadOnlyDictionary<string, string> Tokens { get; private set; } = new Dictionary<string, string>();

    public string ConnectionString { get; private set; } = "";

    /// <summary>
    /// Returns the process ID of a cluster member: <c>api</c>, <c>api-2</c>, <c>silo-1</c>, <c>silo-2</c>, <c>database</c>, <c>engine-1</c>
    /// or <c>redis</c>.
    /// </summary>
    public int GetProcessId(string name)
    {
        var pids = PidsFile.Read(Data.PidsFilePath)!;
        if (name == "redis") return pids.Redis;
        // The PID file lists the additional API servers first, then the silos, the database and the engines.
        string[] serverNames = ApiUrls.Count > 1 ? ["api-2", "silo-1", "silo-2", "database", "engine-1"] : ["silo-1", "silo-2", "database", "engine-1"];
        return name == "api" ? pids.Api : pids.Hosts[Array.IndexOf(serverNames, name)];
    }

    /// <summary>The output folder of this build, which has one subfolder per project.</summary>
    public static string BinariesRoot { get; } = Path.GetFullPath(Path.Combine(AppContext.BaseDirectory, "..", ".."));

    /// <summary>The name of the configuration subfolder in a project's output: <c>debug</c> or <c>release</c>.</summary>
    public static string BuildConfiguration { get; } = new DirectoryInfo(AppContext.BaseDirectory).Name;

    /// <summary>Starts the cluster with additional <c>cluster up</c> arguments and waits until it is ready.</summary>
    public static Task<RunningCluster> StartAsync(IReadOnlyDictionary<string, string>? environment = null, params string[] arguments) =>
        StartAsync(BinariesRoot, environment, arguments);

    /// <summary>Starts the cluster from the binaries of a specific build and waits until it is ready.</summary>
    public static async Task<RunningCluster> StartAsync(
        string binariesRoot,
        IReadOnlyDictionary<string, string>? environment = null,
        params string[] arguments
    )
    {
        TestPrerequisites.RequireSandbox();
        var cluster = new RunningCluster(environment ?? new Dictionary<string, string>(), binariesRoot, arguments);
        try
        {
            await cluster.WaitForOutputAsync("Cavra Actors is running.");
            DevFile[] devFiles =
            [
                .. new[] { DataDirectory.DefaultServerName, "api-2" }.Select(h => DevFile.Read(cluster.Data.GetDevFilePath(h))).OfType<DevFile>(),
            ];
            (cluster.ApiUrls, cluster.Tokens, cluster.ConnectionString) = ([.. devFiles.Select(h => new Uri(h.Api))], devFiles[0].Tokens,
                devFiles[0].Database);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Creates a client that sends requests to the API servers in round-robin order, like a load balancer without affinity.</summary>
    public HttpClient CreateClient(string tokenName)
    {
        var http = new HttpClient(new RoundRobinHandler(ApiUrls)) { BaseAddress = ApiUrls[0] };
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", Tokens[tokenName]);
        return http;
    }

    /// <summary>Stops a server with SIGTERM and waits until its replacement is ready.</summary>
    public async Task RestartServerAsync(string name)
    {
        var previousPid = GetProcessId(name);
        RunningInstallation.SendSignal(previousPid, "TERM");
        await WaitForRestartAsync(name, previousPid);
    }

    /// <summary>Waits until a new process has replaced the server and is ready.</summary>
    public async Task WaitForRestartAsync(string name, int previousPid)
    {
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(5) };
        await WaitUntilAsync($"{name} to restart", async () =>
        {
            if (GetProcessId(name) == previousPid || DevFile.Read(Data.GetDevFilePath(name)) is not { } devFile) return false;
            try
            {
                using var response = await http.GetAsync(new Uri(devFile.Api + "/readyz"));
                return response.IsSuccessStatusCode;
            }
            catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
            {
                return false;
            }
        });
    }

    /// <summary>Returns the entire log of a server or worker.</summary>
    public string ReadLog(string processName)
    {
        using var log = new StreamReader(
            new FileStream(Path.Combine(Data.LogsDirectory, processName + ".log"), FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        return log.ReadToEnd();
    }

    /// <summary>Waits until the text appears in the part of the log that follows <paramref name="earlierLog"/>.</summary>
    public Task WaitForLogAsync(string processName, string text, string earlierLog) =>
        WaitUntilAsync($"{processName} to log '{text}'", () => Task.FromResult(ReadLog(processName)[earlierLog.Length..].Contains(text, StringComparison.Ordinal)));

    /// <summary>Waits until the supervisor has printed the text.</summary>
    private Task WaitForOutputAsync(string text) =>
        WaitUntilAsync($"the output '{text}'", () => Task.FromResult(GetSupervisorOutput().Contains(text, StringComparison.Ordinal)));

    private async Task WaitUntilAsync(string description, Func<Task<bool>> condition)
    {
        var poller = new Poller(WaitTimeout, TimeSpan.FromMilliseconds(50)) { DescribeState = GetSupervisorOutput };
        await poller.UntilAsync(async () =>
        {
            if (await condition()) return true;
            if (_supervisor.HasExited) throw new InvalidOperationException($"The supervisor exited while the test waited for {description}:\n{GetSupervisorOutput()}");
            return false;
        }, description);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (!_supervisor.HasExited) RunningInstallation.SendSignal(_supervisor, "TERM");
        await _supervisor.WaitForExitAsync().WaitAsync(WaitTimeout);
        _supervisor.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private void CreateCertificates()
    {
        var repository = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(repository.FullName, "Cavra.Actors.sln")))
            repository = repository.Parent!;
        using var prepare = Process.Start(
            new ProcessStartInfo(Path.Combine(repository.FullName, "deploy/compose/prepare"), [CertificateFolder])
            {
                UseShellExecute = false,
                RedirectStandardOutput = true,
            }
        )!;
        prepare.WaitForExit();
        if (prepare.ExitCode != 0) throw new InvalidOperationException($"prepare ended with {prepare.ExitCode}");
    }

    public string GetSupervisorOutput()
    {
        lock (_outputLines) return string.Join('\n', _outputLines);
    }

    private sealed class RoundRobinHandler(IReadOnlyList<Uri> apiUrls) : DelegatingHandler(new SocketsHttpHandler { MaxConnectionsPerServer = 1024 })
    {
        private int _next;

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            request.RequestUri = new Uri(apiUrls[(int)((uint)Interlocked.Increment(ref _next) % apiUrls.Count)], request.RequestUri!.PathAndQuery);
            return base.SendAsync(request, cancellationToken);
        }
    }
}
