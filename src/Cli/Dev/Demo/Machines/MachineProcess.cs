using System.Diagnostics;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Demo.Machines;

/// <summary>
/// Starts, finds and kills the <c>unshare</c> process that holds a demo host's namespaces. When that process exits, everything on the host
/// stops. Its command line includes the host's root directory and address. The directory may since have been moved or replaced, so hosts
/// are matched by the file identity that the kernel reports.
/// </summary>
internal static class MachineProcess
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(20);
    private static readonly string[] Namespaces = ["--net", "--mount", "--pid", "--uts", "--ipc", "--fork", "--kill-child"];

    /// <summary>Returns the process ID of the host with this root directory, or 0 if the host is not running.</summary>
    internal static int Find(string root) => All().FirstOrDefault(p => IsAt(p, root)).Id;

    /// <summary>Returns the IP address of any running host whose root is in the directory, or null if there is none.</summary>
    internal static string? AddressIn(string folder) => All().FirstOrDefault(p => IsIn(p, folder)).Address;

    /// <summary>Starts a host. When this method returns, the host's services are running and its SSH server is about to start.</summary>
    /// <param name="root">The root directory, created by <see cref="MachineFiles"/>.</param>
    /// <param name="address">The host's IP address in CIDR notation.</param>
    /// <param name="attach">Adds the network interface to the namespace of the given process ID.</param>
    /// <param name="isTied">Whether the host stops when the returned process is disposed or the current process exits.</param>
    internal static async Task<Process> StartAsync(
        string root, string address, Func<int, Task> attach, bool isTied, CancellationToken cancellationToken)
    {
        var folder = Path.GetDirectoryName(root)!;
        var errors = root + ".log";
        var boot = Path.Combine(folder, "boot.sh");
        // Start the host in its own process session so that Ctrl-C in the terminal does not reach it.
        string[] arguments =
        [
            "/bin/sh", "-c", "exec \"$@\" 2>\"$0\"", errors, SystemProgram.Find("unshare"), .. Namespaces,
            "/bin/sh", "-eu", boot, root, Path.GetFileName(root), address, isTied ? "tied" : "free",
        ];
        var start = new ProcessStartInfo(SystemProgram.Find("setsid"), arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            UseShellExecute = false,
            WorkingDirectory = "/",
        };
        // Do not inherit environment variables: they may contain secrets, and users on the host can read the environment of its services.
        start.Environment.Clear();
        var process = Process.Start(start)!;
        try
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            limit.CancelAfter(Limit);
            if (await process.StandardOutput.ReadLineAsync(limit.Token) is null) throw Failed(root, errors);
            await attach(process.Id);
            await process.StandardInput.WriteLineAsync("attached");
            await process.StandardInput.FlushAsync(cancellationToken);
            if (await process.StandardOutput.ReadLineAsync(limit.Token) is null) throw Failed(root, errors);
            if (!isTied) process.StandardInput.Close();
            return process;
        }
        catch (Exception e)
        {
            process.Kill();
            process.Dispose();
            if (e is OperationCanceledException && !cancellationToken.IsCancellationRequested) throw Failed(root, errors);
            throw;
        }
    }

    /// <summary>Kills the host with this root directory, if it is running.</summary>
    internal static Task EndAsync(string root, CancellationToken cancellationToken) => EndAsync(p => IsAt(p, root), cancellationToken);

    /// <summary>Kills all hosts whose root directories are in the given directory.</summary>
    internal static Task EndAllAsync(string folder, CancellationToken cancellationToken) =>
        EndAsync(p => IsIn(p, folder), cancellationToken);

    /// <summary>Creates the exception for a failed host start, using the last line of the error log as the reason.</summary>
    internal static MachineException Failed(string root, string errors)
    {
        var said = File.Exists(errors) ? File.ReadLines(errors).LastOrDefault(l => l.Length > 0) : null;
        return new MachineException("demo_host_failed", $"{Path.GetFileName(root)} did not start: {said ?? "no reason given"} (full log: {errors})");
    }

    private static async Task EndAsync(Func<Host, bool> isMeant, CancellationToken cancellationToken)
    {
        int[] processes = [.. All().Where(isMeant).Select(p => p.Id)];
        // Killing the namespace's init process makes the kernel kill every other process in the namespace. The parent `unshare` exits only
        // after that, so wait for the parent.
        foreach (var id in processes.SelectMany(id => Children(id).DefaultIfEmpty(id))) Kill(id);
        var started = TimeProvider.System.GetTimestamp();
        using var timer = new PeriodicTimer(Tick);
        while (Array.Exists(processes, id => Read($"/proc/{id}/cmdline").Length > 0))
        {
            if (TimeProvider.System.GetElapsedTime(started) > Limit)
                throw new MachineException("demo_host_runs", $"Could not stop a demo host (processes {string.Join(", ", processes)}).");
            await timer.WaitForNextTickAsync(cancellationToken);
        }
    }

    private static bool IsAt(Host host, string root) => RootOf(host) is { } own ? FileIdentity.Of(root) == own : host.Root == root;

    private static bool IsIn(Host host, string folder) => RootOf(host) is { } own
        ? Directory.Exists(folder) && Directory.EnumerateDirectories(folder).Any(root => FileIdentity.Of(root) == own)
        : Path.GetDirectoryName(host.Root) == folder;

    // Returns null while the host is starting or after its files were deleted. Callers then fall back to comparing paths.
    private static FileIdentity? RootOf(Host host)
    {
        var inside = Children(host.Id).FirstOrDefault();
        return File.Exists($"/proc/{inside}/root/etc/rc.host") ? FileIdentity.Of($"/proc/{inside}/root/") : null;
    }

    private static IEnumerable<Host> All()
    {
        foreach (var folder in Directory.EnumerateDirectories("/proc"))
        {
            if (!int.TryParse(Path.GetFileName(folder), NumberStyles.None, CultureInfo.InvariantCulture, out var id)) continue;
            var arguments = Read(Path.Combine(folder, "cmdline")).Split('\0');
            var boot = Array.FindIndex(arguments, a => Path.GetFileName(a) == "boot.sh");
            if (Path.GetFileName(arguments[0]) == "unshare" && boot > 0 && boot + 3 < arguments.Length)
                yield return new Host(id, arguments[boot + 1], arguments[boot + 3].Split('/')[0]);
        }
    }

    private static IEnumerable<int> Children(int id) =>
        Read($"/proc/{id}/task/{id}/children").Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(int.Parse);

    private static string Read(string path)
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
    private readonly record struct Host(int Id, string Root, string Address);

    private static void Kill(int id)
    {
        try
        {
            using var process = Process.GetProcessById(id);
            process.Kill();
        }
        catch (ArgumentException)
        {
            // The process has already exited.
        }
    }
}
