using System.Runtime.InteropServices;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Bench.Load;

/// <summary>
/// CPU time used by an installation's processes, in microseconds, read from <c>/proc</c>. Unlike sessions per second, it shows the cost of
/// a session even on a busy machine.
/// </summary>
/// <param name="Api">The CPU time of the API server.</param>
/// <param name="Workers">The combined CPU time of all workers.</param>
/// <param name="Postgres">The CPU time of the PostgreSQL server and its backends.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct CpuTime(double Api, double Workers, double Postgres)
{
    // USER_HZ is 100 on every Linux that .NET runs on.
    private const double TickMicroseconds = 10_000;

    internal double Total => Api + Workers + Postgres;

    /// <summary>Reads the CPU time that the installation's processes have used so far.</summary>
    internal static CpuTime FromInstallation(RunningInstallation installation)
    {
        var postmaster = installation.PostmasterPid;
        // The CPU time of exited backends is included in the postmaster's child times.
        var backends = Directory.EnumerateDirectories("/proc").Select(d => ReadProcStat(Path.GetFileName(d))).Where(s => s.Parent == postmaster);
        return new CpuTime(
            ReadProcessMicroseconds(installation.ApiProcess.Id),
            installation.WorkerProcesses.Values.Sum(w => ReadProcessMicroseconds(w.Id)),
            ReadProcessMicroseconds(postmaster) + (ReadProcStat($"{postmaster}").Children * TickMicroseconds) + backends.Sum(b => b.Own * TickMicroseconds));
    }

    /// <summary>Returns the CPU time used between two readings.</summary>
    public static CpuTime operator -(CpuTime later, CpuTime earlier) =>
        new(later.Api - earlier.Api, later.Workers - earlier.Workers, later.Postgres - earlier.Postgres);

    private static double ReadProcessMicroseconds(int pid) => ReadProcStat($"{pid}").Own * TickMicroseconds;

    private static (int Parent, long Own, long Children) ReadProcStat(string pid)
    {
        if (!int.TryParse(pid, out _))
            return default;
        try
        {
            // The process name in parentheses may contain spaces. It is followed by the state, the parent PID and, from the twelfth field,
            // the CPU times.
            var text = File.ReadAllText($"/proc/{pid}/stat");
            var fields = text[(text.LastIndexOf(')') + 2)..].Split(' ');
            long ParseField(int index) => long.Parse(fields[index], CultureInfo.InvariantCulture);
            return ((int)ParseField(1), ParseField(11) + ParseField(12), ParseField(13) + ParseField(14));
        }
        catch (IOException)
        {
            return default;
        }
    }
}
