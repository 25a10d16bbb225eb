using System.Runtime.InteropServices;

namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <summary>When statements ran, by the database's clock, in ticks.</summary>
/// <param name="Start">The transaction's <c>now()</c>.</param>
/// <param name="ZoneOffset">The offset of the session's time zone.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct ExecutionClock(long Start, long End, long ZoneOffset)
{
    private const long Second = TimeSpan.TicksPerSecond;

    /// <summary>The usual units of <c>date_trunc</c> and <c>date_bin</c>, up to a week. Tick 0 is on a Monday.</summary>
    private static readonly long[] UnitSeconds = [1, 60, 300, 600, 900, 1800, 3600, 86_400, 604_800];

    /// <summary>Returns whether this much time has passed, allowing for columns that round to seconds.</summary>
    internal bool IsElapsedTime(long shift, ExecutionClock earlier) => shift >= Start - earlier.End - Second && shift <= End - earlier.Start + Second;

    /// <summary>Returns whether a truncated clock, such as <c>current_date</c>, has advanced by exactly this much.</summary>
    internal bool IsTruncatedElapsedTime(long shift, ExecutionClock earlier) =>
        ListTruncations().Zip(earlier.ListTruncations()).Any(pair => pair.First - pair.Second == shift);

    /// <summary>Rounds the distance between two generated times, because <c>clock_timestamp()</c> advances from row to row.</summary>
    /// <param name="spread">The largest distance in the column.</param>
    internal long RemoveJitter(long distance, long spread) => spread <= End - Start + Second ? 0 : (distance + (Second / 2)) / Second * Second;

    private IEnumerable<long> ListTruncations()
    {
        foreach (var ticks in new[] { Start, Start + ZoneOffset })
        {
            foreach (var unit in UnitSeconds)
                yield return ticks - (ticks % (unit * Second));
        }
    }
}
