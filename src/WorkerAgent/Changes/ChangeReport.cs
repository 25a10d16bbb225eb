namespace Cavra.Actors.WorkerAgent.Changes;

/// <summary>One change in a preview.</summary>
/// <param name="Path">Identifies the object, and orders the report.</param>
/// <param name="Phase">Orders the changes to one object.</param>
/// <param name="Action">A verb such as <c>create</c>, <c>update</c> or <c>delete</c>, or else <c>unchanged</c>.</param>
/// <param name="Heading">One line that names the action and the object.</param>
/// <param name="Details">The lines below the heading. The console highlights those that start with <c>-</c> or <c>+</c>.</param>
internal record ChangeEntry(string Path, int Phase, string Action, string Heading, string Details);

/// <summary>
/// Formats the changes of an automatic preview for approvers. The text does not depend on the order of the changes, because its digest is
/// what they approve.
/// </summary>
/// <param name="actionOrder">The order of the actions in a long report. List the most dangerous first.</param>
internal sealed class ChangeReport(ImmutableArray<string> actionOrder)
{
    /// <summary>The limit for the report. An approval must cover the whole output of a preview, which is limited to 1 MiB.</summary>
    internal const int MaxLength = 900_000;

    private const int MaxShortEntries = 10;
    private const int MaxShortLength = 4000;
    private readonly Dictionary<ChangeEntry, int> _counts = [];
    private Dictionary<ChangeEntry, string> _maskedDetails = [];
    private int _length;

    /// <summary>The distinct entries, each with the number of objects that it stands for.</summary>
    internal IReadOnlyDictionary<ChangeEntry, int> Counts => _counts;

    /// <summary>Adds an entry. Returns false if the report would exceed <see cref="MaxLength"/>.</summary>
    /// <param name="isAnotherObject">Whether an entry that equals an earlier one stands for a further object, and not for a retry.</param>
    internal bool TryAdd(ChangeEntry entry, bool isAnotherObject)
    {
        var length = _length + entry.Heading.Length + entry.Details.Length + 2;
        if (length > MaxLength)
            return false;
        if (_counts.TryAdd(entry, 1))
            _length = length;
        else if (isAnotherObject)
            _counts[entry]++;
        return true;
    }

    /// <summary>Masks the details of each change. Headings stay readable, because approvers must see which objects change.</summary>
    internal void MaskDetails(Func<string, string> mask) => _maskedDetails = _counts.Keys.ToDictionary(entry => entry, entry => mask(entry.Details));

    /// <summary>Returns the text for approvers. Call <see cref="MaskDetails"/> first.</summary>
    internal string Format()
    {
        var entries = _counts.Keys.Select(entry => (entry.Path, entry.Phase, entry.Action, Count: _counts[entry], Text: FormatEntry(entry)))
            .OrderBy(entry => entry.Path, StringComparer.Ordinal).ThenBy(entry => entry.Phase).ThenBy(entry => entry.Text, StringComparer.Ordinal)
            .ToList();
        if (entries.Count <= 1 || (entries.Count <= MaxShortEntries && entries.Sum(entry => entry.Text.Length) <= MaxShortLength))
            return string.Join('\n', entries.Select(entry => entry.Text));

        // An approval request shows only the start of a long preview.
        var groups = entries.GroupBy(entry => entry.Action, StringComparer.Ordinal).OrderBy(group => actionOrder.IndexOf(group.Key)).ToList();
        var totals = groups.Select(group => FormatTotal(group.Key, group.Key == "create"
            ? group.Sum(entry => entry.Count)
            : group.DistinctBy(entry => entry.Path, StringComparer.Ordinal).Count()));
        return string.Join('\n', groups.SelectMany(group => group).Select(entry => entry.Text).Prepend($"Objects: {string.Join(", ", totals)}\n"));
    }

    private static string FormatTotal(string action, int count) =>
        count.ToString(CultureInfo.InvariantCulture) + (action == "unchanged" ? " " : " to ") + action;

    private string FormatEntry(ChangeEntry entry) => _counts[entry] > 1
        ? string.Create(CultureInfo.InvariantCulture, $"{entry.Heading}\n  ({_counts[entry]} objects)\n{_maskedDetails[entry]}")
        : $"{entry.Heading}\n{_maskedDetails[entry]}";
}
