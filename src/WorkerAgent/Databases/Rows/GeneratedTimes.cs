using System.Text.RegularExpressions;

namespace Cavra.Actors.WorkerAgent.Databases.Rows;

/// <summary>An execution's effect, split into the part that must stay equal and the times that may follow the clock.</summary>
/// <param name="Effect">The changes, with each written time as its distance from the earliest one of its group.</param>
/// <param name="Groups">One for each column, or two if it has both fixed and generated times.</param>
internal sealed partial record GeneratedTimes(string Effect, ExecutionClock Clock, List<(long Earliest, bool IsGenerated)> Groups)
{
    /// <summary>Keeps the stamp within the size of a step's output value. Further times must stay equal.</summary>
    private const int MaxGroups = 64;

    private const int StampDigits = 16;

    /// <param name="other">Another execution of the same statements.</param>
    internal static GeneratedTimes FromChanges(IReadOnlyList<TableChange> changes, IEnumerable<TableChange> other) =>
        FromMasked(GeneratedValueMasker.Mask(changes, other).ConvertAll(VolatileValueMasker.Mask));

    /// <param name="masked">The changes with generated values masked. Their new values are overwritten.</param>
    internal static GeneratedTimes FromMasked(List<TableChange> masked)
    {
        var clock = masked.Select(change => change.Clock).FirstOrDefault();
        var cells = GeneratedValueMasker.ListNewCells(masked).ToList();
        var times =
            from cell in cells
            where cell.Definition.IsTime
            let ticks = ParseTicks(cell.Value.TrimStart('\0'))
            where ticks is not null
            let column = UndoExemptions.FormatColumn(cell.Change.Table, cell.Column)
            group (Cell: cell, Ticks: ticks.Value) by (Column: column, IsGenerated: RowChange.IsGenerated(cell.Value));
        var groups = new List<(long, bool)>();
        foreach (var group in times.OrderBy(group => $"{group.Key}", StringComparer.Ordinal).Take(MaxGroups))
        {
            var earliest = group.Min(time => time.Ticks);
            var spread = group.Max(time => time.Ticks) - earliest;
            foreach (var (cell, ticks) in group)
            {
                var distance = group.Key.IsGenerated ? clock.RemoveJitter(ticks - earliest, spread) : ticks - earliest;
                cell.Row.New![cell.Column] = $"{RowChange.Generated}{groups.Count}+{distance}";
            }

            groups.Add((earliest, group.Key.IsGenerated));
        }

        // Audit rows quote the times, as JSON for example.
        foreach (var cell in cells.Where(cell => groups.Count > 0 && cell.IsInsertedIndirectly && !cell.Definition.IsTime))
            cell.Row.New![cell.Column] = QuotedTime().Replace(cell.Value, RowChange.Generated);
        return new(TableChange.FormatEffect(masked), clock, groups);
    }

    /// <summary>Returns null for values such as <c>infinity</c>.</summary>
    internal static long? ParseTicks(string value)
    {
        var dated = value is [_, _, ':', ..] ? $"2000-01-01 {value}" : value;
        return DateTimeOffset.TryParse(dated, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time) ? time.UtcTicks : null;
    }

    /// <summary>Returns whether the effect is the same, apart from the time that has passed.</summary>
    internal bool Follows(GeneratedTimes earlier) =>
        Effect == earlier.Effect && Follows(earlier.Clock, earlier.Groups.ConvertAll(group => group.Earliest));

    /// <summary>Formats the clock and the times for the approval. Everyone who sees the run sees this, so the times are encrypted.</summary>
    /// <param name="computeHash">A keyed hash, in hex.</param>
    internal string FormatStamp(Func<string, string> computeHash)
    {
        if (Groups.Count == 0)
            return "";
        long[] numbers = [Clock.Start, Clock.End, .. ApplyKeystream(Groups.Select(group => group.Earliest), Clock, computeHash)];
        return string.Concat(numbers.Select(number => number.ToString("x16", CultureInfo.InvariantCulture)));
    }

    /// <summary>Returns whether the times differ from those in a stamp only by the time that has passed.</summary>
    internal bool FollowsStamp(string stamp, Func<string, string> computeHash)
    {
        if (stamp.Length != (Groups.Count + 2) * StampDigits || !stamp.All(char.IsAsciiHexDigit))
            return false;
        var numbers = stamp.Chunk(StampDigits).Select(digits => Convert.ToInt64(new string(digits), 16)).ToList();
        var clock = Clock with { Start = numbers[0], End = numbers[1] };
        return Follows(clock, ApplyKeystream(numbers.Skip(2), clock, computeHash));
    }

    private static List<long> ApplyKeystream(IEnumerable<long> times, ExecutionClock clock, Func<string, string> computeHash) =>
        [.. times.Select((time, index) => time ^ Convert.ToInt64(computeHash($"time {clock.Start} {clock.End} {index}")[..StampDigits], 16))];

    [GeneratedRegex(@"\d{4}-\d\d-\d\d([T ]\d\d:\d\d:\d\d)?", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex QuotedTime();

    private bool Follows(ExecutionClock earlier, List<long> times) => Groups.Zip(times).All(pair =>
    {
        var shift = pair.First.Earliest - pair.Second;
        return shift == 0 || Clock.IsTruncatedElapsedTime(shift, earlier) || (pair.First.IsGenerated && Clock.IsElapsedTime(shift, earlier));
    });
}
