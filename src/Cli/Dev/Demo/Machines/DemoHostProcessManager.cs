using System.Diagnostics;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Demo.Machines;

/// <summary>
/// Starts, finds and kills the <c>unshare</c> process that holds a demo host's namespaces. When that process exits, everything on the host
/// stops. Its command line includes the host's root directory and address. The directory may since have been moved or replaced, so hosts
/// are matched by the file identity that the kernel reports.
/// </summary>
internal static class DemoHostProcessManager
{
    private static readonly TimeSpan OperationTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);
    private static readonly string[] UnshareOptions = ["--net", "--mount", "--pid", "--uts", "--ipc", "--fork", "--kill-child"];

    /// <summary>Returns the process ID of the host with this root directory, or 0 if the host is not running.</summary>
    internal static int FindProcessId(string root) => EnumerateRunningHosts().FirstOrDefault(p => HasRootDirectory(p, root)).ProcessId;

    /// <summary>Returns the IP address of any running host whose root is in the directory, or null if there is none.</summary>
    internal static string? FindAnyHostAddress(string folder) => EnumerateRunningHosts().FirstOrDefault(p => IsInDirectory(p, folder)).Address;

    /// <summary>Starts a host. When this method returns, the host's services are running and its SSH server is about to start.</summary>
    /// <param name="root">The root directory, created by <see cref="DemoHostRootBuilder"/>.</param>
    /// <param name="address">The host's IP address in CIDR notation.</param>
    /// <param name="attachNetwork">Adds the network interface to the namespace of the given process ID.</param>
    /// <param name="stopOnExit">Whether the host stops when the returned process is disposed or the current process exits.</param>
    internal static async Task<Process> StartAsync(
        string root, string address, Func<int, Task> attachNetwork, bool stopOnExit, CancellationToken cancellationToken)
    {
        var folder = Path.GetDirectoryName(root)!;
        var errorLog = root + ".log";
        var bootScript = Path.Combine(folder, "boot.sh");
        // Start the host in its own process session so that Ctrl-C in the terminal does not reach it.
        string[] arguments =
        [
            "/bin/sh", "-c", "exec \"$@\" 2>\"$0\"", errorLog, DemoPrograms.FindExecutable("unshare"), .. UnshareOptions,
            "/bin/sh", "-eu", bootScript, root, Path.GetFileName(root), address, stopOnExit ? "tied" : "free",
        ];
        var startInfo = new ProcessStartInfo(DemoPrograms.FindExecutable("setsid"), arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            UseShellExecute = false,
            WorkingDirectory = "/",
        };
        // Do not inherit environment variables: they may contain secrets, and users on the host can read the environment of its services.
        startInfo.Environment.Clear();
        var process = Process.Start(startInfo)!;
        try
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            timeout.CancelAfter(OperationTimeout);
            if (await process.StandardOutput.ReadLineAsync(timeout.Token) is null) throw CreateStartupException(root, errorLog);
            await attachNetwork(process.Id);
            await process.StandardInput.WriteLineAsync("attached");
            await process.StandardInput.FlushAsync(cancellationToken);
            if (await process.StandardOutput.ReadLineAsync(timeout.Token) is null) throw CreateStartupException(root, errorLog);
            if (!stopOnExit) process.StandardInput.Close();
            return process;
        }
        catch (Exception e)
        {
            process.Kill();
            process.Dispose();
            if (e is OperationCanceledException && !cancellationToken.IsCancellationRequested) throw CreateStartupException(root, errorLog);
            throw;
        }
    }

    /// <summary>Kills the host with this root directory, if it is running.</summary>
    internal static Task KillHostAsync(string root, CancellationToken cancellationToken) =>
        KillMatchingHostsAsync(p => HasRootDirectory(p, root), cancellationToken);

    /// <summary>Kills all hosts whose root directories are in the given directory.</summary>
    internal static Task KillAllHostsAsync(string folder, CancellationToken cancellationToken) =>
        KillMatchingHostsAsync(p => IsInDirectory(p, folder), cancellationToken);

    /// <summary>Creates the exception for a failed host start, using the last line of the error log as the reason.</summary>
    internal static DemoHostException CreateStartupException(string root, string errorLog)
    {
        var lastError = File.Exists(errorLog) ? File.ReadLines(errorLog).LastOrDefault(l => l.Length > 0) : null;
        return new DemoHostException(
            "demo_host_failed", $"{Path.GetFileName(root)} did not start: {lastError ?? "no reason given"} (full log: {errorLog})");
    }

    private static async Task KillMatchingHostsAsync(Func<DemoHostProcessInfo, bool> predicate, CancellationToken cancellationToken)
    {
        int[] processes = [.. EnumerateRunningHosts().Where(predicate).Select(p => p.ProcessId)];
        // Killing the namespace's init process makes the kernel kill every other process in the namespace. The parent `unshare` exits only
        // after that, so wait for the parent.
        foreach (var id in processes.SelectMany(id => GetChildProcessIds(id).DefaultIfEmpty(id))) KillProcess(id);
        var started = TimeProvider.System.GetTimestamp();
        using var timer = new PeriodicTimer(PollInterval);
        while (Array.Exists(processes, id => ReadFileOrEmpty($"/proc/{id}/cmdline").Length > 0))
        {
            if (TimeProvider.System.GetElapsedTime(started) > OperationTimeout)
                throw new DemoHostException("demo_host_runs", $"Could not stop a demo host (processes {string.Join(", ", processes)}).");
            await timer.WaitForNextTickAsync(cancellationToken);
        }
    }

    private static bool HasRootDirectory(DemoHostProcessInfo host, string root) =>
        GetRootIdentity(host) is { } rootIdentity ? FileIdentity.FromPath(root) == rootIdentity : host.Root == root;

    private static bool IsInDirectory(DemoHostProcessInfo host, string folder) => GetRootIdentity(host) is { } rootIdentity
        ? Directory.Exists(folder) && Directory.EnumerateDirectories(folder).Any(root => FileIdentity.FromPath(root) == rootIdentity)
        : Path.GetDirectoryName(host.Root) == folder;

    // Returns null while the host is starting or after its files were deleted. Callers then fall back to comparing paths.
    private static FileIdentity? GetRootIdentity(DemoHostProcessInfo host)
    {
        var initPid = GetChildProcessIds(host.ProcessId).FirstOrDefault();
        return File.Exists($"/proc/{initPid}/root/etc/rc.host") ? FileIdentity.FromPath($"/proc/{initPid}/root/") : null;
    }

    private static IEnumerable<DemoHostProcessInfo> EnumerateRunningHosts()
    {
        foreach (var folder in Directory.EnumerateDirectories("/proc"))
        {
            if (!int.TryParse(Path.GetFileName(folder), NumberStyles.None, CultureInfo.InvariantCulture, out var id))
                continue;
            var arguments = ReadFileOrEmpty(Path.Combine(folder, "cmdline")).Split('\0');
            var scriptIndex = Array.FindIndex(arguments, a => Path.GetFileName(a) == "boot.sh");
            if (Path.GetFileName(arguments[0]) == "unshare" && scriptIndex > 0 && scriptIndex + 3 < arguments.Length)
                yield return new DemoHostProcessInfo(id, arguments[scriptIndex + 1], arguments[scriptIndex + 3].Split('/')[0]);
        }
    }

    private static IEnumerable<int> GetChildProcessIds(int pid) =>
        ReadFileOrEmpty($"/proc/{pid}/task/{pid}/children").Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(int.Parse);

    private static string ReadFileOrEmpty(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The process may exit while its `/proc` entry is being read.
            return "";
        }
    }

    /// <summary>A running <c>unshare</c> process of a demo host.</summary>
    /// <param name="Root">The host's root directory at the time the process started.</param>
    private readonly record struct DemoHostProcessInfo(int ProcessId, string Root, string Address);

    private static void KillProcess(int pid)
    {
        try
        {
            using var process = Process.GetProcessById(pid);
            process.Kill();
        }
        catch (ArgumentException)
        {
            // The process has already exited.
        }
    }
}
