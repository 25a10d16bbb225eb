using System.Diagnostics;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Dev.Demo.Machines;

/// <summary>
/// The process that keeps a host's namespaces: <c>unshare</c>, with the host's root folder and address in its command line. Its end is the end of
/// everything on the host. The folder may have been moved since, and another may have its name: the kernel knows which one the host has.
/// </summary>
internal static class MachineProcess
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(20);
    private static readonly string[] Namespaces = ["--net", "--mount", "--pid", "--uts", "--ipc", "--fork", "--kill-child"];

    /// <summary>Process id of the host with this root folder; 0 when it does not run.</summary>
    internal static int Find(string root) => All().FirstOrDefault(p => IsAt(p, root)).Id;

    /// <summary>The address of one of the hosts whose root folders lie in a folder; null when none runs.</summary>
    internal static string? AddressIn(string folder) => All().FirstOrDefault(p => IsIn(p, folder)).Address;

    /// <summary>Starts a host. Its services run when this returns, and its SSH server is about to.</summary>
    /// <param name="root">Its root folder, made by <see cref="MachineFiles"/>.</param>
    /// <param name="address">Its address with the length of the network's prefix.</param>
    /// <param name="attach">Gives the process's network namespace its interface.</param>
    /// <param name="isTied">Whether the host ends when the returned process object is disposed or this program ends.</param>
    internal static async Task<Process> StartAsync(
        string root, string address, Func<int, Task> attach, bool isTied, CancellationToken cancellationToken)
    {
        var folder = Path.GetDirectoryName(root)!;
        var errors = root + ".log";
        var boot = Path.Combine(folder, "boot.sh");
        // A session of its own: Ctrl-C in the terminal must not reach the host.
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
        // The caller's variables may hold secrets, and users of the host can read those of its services.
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

    /// <summary>Ends a host, if it runs.</summary>
    internal static Task EndAsync(string root, CancellationToken cancellationToken) => EndAsync(p => IsAt(p, root), cancellationToken);

    /// <summary>Ends all hosts whose root folders lie in a folder.</summary>
    internal static Task EndAllAsync(string folder, CancellationToken cancellationToken) =>
        EndAsync(p => IsIn(p, folder), cancellationToken);

    /// <summary>What went wrong on a host's start, as far as it said so.</summary>
    internal static MachineException Failed(string root, string errors)
    {
        var said = File.Exists(errors) ? File.ReadLines(errors).LastOrDefault(l => l.Length > 0) : null;
        return new MachineException("demo_host_failed", $"{Path.GetFileName(root)} did not start: {said ?? "no reason given"} (full log: {errors})");
    }

    private static async Task EndAsync(Func<Host, bool> isMeant, CancellationToken cancellationToken)
    {
        int[] processes = [.. All().Where(isMeant).Select(p => p.Id)];
        // With the first process inside, the kernel ends all others there; only then does its parent end, which is waited for.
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

    // Null while it starts, and after its files were deleted: then only the name is left.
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
            // Processes end while they are looked at.
            return "";
        }
    }

    /// <param name="Id">Process id.</param>
    /// <param name="Root">Its root folder when it was started.</param>
    /// <param name="Address">Its address.</param>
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
            // Ended meanwhile.
        }
    }
}
