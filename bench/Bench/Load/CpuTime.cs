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

    internal double Sum => Api + Workers + Postgres;

    /// <summary>Reads the CPU time that the installation's processes have used so far.</summary>
    internal static CpuTime Of(RunningInstallation installation)
    {
        var postmaster = installation.Postmaster;
        // The CPU time of exited backends is included in the postmaster's child times.
        var backends = Directory.EnumerateDirectories("/proc").Select(d => Stat(Path.GetFileName(d))).Where(s => s.Parent == postmaster);
        return new CpuTime(
            Own(installation.Api.Id),
            installation.Workers.Values.Sum(w => Own(w.Id)),
            Own(postmaster) + (Stat($"{postmaster}").Children * TickMicroseconds) + backends.Sum(b => b.Own * TickMicroseconds));
    }

    /// <summary>Returns the CPU time used between two readings.</summary>
    public static CpuTime operator -(CpuTime later, CpuTime earlier) =>
        new(later.Api - earlier.Api, later.Workers - earlier.Workers, later.Postgres - earlier.Postgres);

    private static double Own(int pid) => Stat($"{pid}").Own * TickMicroseconds;

    private static (int Parent, long Own, long Children) Stat(string pid)
    {
        if (!int.TryParse(pid, out _))
            return default;
        try
        {
            // The process name in parentheses may contain spaces. It is followed by the state, the parent PID and, from the twelfth field,
            // the CPU times.
            var text = File.ReadAllText($"/proc/{pid}/stat");
            var fields = text[(text.LastIndexOf(')') + 2)..].Split(' ');
            long At(int index) => long.Parse(fields[index], CultureInfo.InvariantCulture);
            return ((int)At(1), At(11) + At(12), At(13) + At(14));
        }
        catch (IOException)
        {
            return default;
        }
    }
}
