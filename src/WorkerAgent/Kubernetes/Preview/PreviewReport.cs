using Cavra.Actors.WorkerAgent.Kubernetes.Api;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Preview;

/// <summary>How sure Cavra is that a preview contains everything that its command would do.</summary>
internal enum PreviewCompleteness
{
    /// <summary>The command is a single call of a Kubernetes client, and it succeeded.</summary>
    Complete,

    /// <summary>The command is a script that reported no error. Part of a script can still fail silently.</summary>
    Script,

    /// <summary>The command succeeded, but it printed an error or one of its requests failed.</summary>
    HadErrors,

    Failed,
}

/// <summary>Collects the changes of a preview, and formats them for approvers.</summary>
internal sealed class PreviewReport
{
    /// <summary>The limit for the report. An approval must cover the whole output of a preview, which is limited to 1 MiB.</summary>
    internal const int MaxLength = 900_000;

    internal const string UnchangedDetails = "  (no change)\n";
    private const string NoChanges = "No changes: the command did not try to change the cluster.\n";
    private const int MaxShortEntries = 10;
    private const int MaxShortLength = 4000;
    private static readonly string[] ActionOrder = ["delete", "evict", "update", "create", "unchanged"];
    private readonly List<PreviewedChange> _changes = [];
    private readonly Dictionary<Entry, int> _counts = [];
    private readonly HashSet<string> _createdPaths = new(StringComparer.Ordinal);
    private Dictionary<Entry, string> _maskedDetails = [];
    private int _length;

    /// <summary>Every request that the step may repeat for real, with one item per request.</summary>
    internal IReadOnlyList<PreviewedChange> Changes => _changes;

    internal bool HasChanges => _length > 0;

    /// <summary>Adds a change.</summary>
    /// <param name="request">The client's request.</param>
    /// <param name="shown">The verb and the object to display.</param>
    /// <param name="details">The lines below the heading.</param>
    /// <param name="levelSevenDetails">
    /// The lines that a worker at format level 7 shows instead, if they differ but describe the same effect. They must not leave out an
    /// affected object, because an approval from before that object existed has the same text.
    /// </param>
    internal void Add(KubernetesRequestInfo request, KubernetesRequestInfo shown, string details, string? levelSevenDetails = null)
    {
        var heading = string.Concat(shown.ToString().Select(character => char.IsControl(character) ? '?' : character));
        var path = shown.ObjectPath ?? shown.CollectionPath;
        // A deletion is listed before the creation that replaces the object, and after the creation of a temporary object.
        var phase = shown.Verb == "create" ? 1 : _createdPaths.Contains(path) ? 2 : 0;
        if (phase == 1)
            _createdPaths.Add(path);
        var entry = new Entry(path, phase, details == UnchangedDetails ? "unchanged" : shown.Verb, heading, details, levelSevenDetails);
        var length = _length + heading.Length + details.Length + 2;
        if (length > MaxLength)
            throw new KubernetesRefusalException($"the preview is longer than {MaxLength} characters. Split the change into several steps");
        var change = PreviewedChange.For(request, shown.Name);
        _changes.Add(change);
        if (_counts.TryAdd(entry, 1))
            _length = length;
        else if (change.HasGeneratedName)
            _counts[entry]++;
    }

    /// <summary>Allows a further request for an object whose entry already covers it.</summary>
    internal void AddWithoutEntry(KubernetesRequestInfo request) => _changes.Add(PreviewedChange.For(request, request.Name));

    /// <summary>Masks the details of each change. Headings stay readable, because approvers must see which objects change.</summary>
    internal void MaskDetails(Func<string, string> mask) => _maskedDetails = _counts.Keys.ToDictionary(entry => entry, entry => mask(entry.Details));

    /// <summary>Returns the text for approvers. Call <see cref="MaskDetails"/> first.</summary>
    internal string Format(PreviewCompleteness completeness) => (completeness, HasChanges) switch
    {
        (PreviewCompleteness.Failed, false) => "Incomplete preview: the dry run failed before it found any change.\n",
        (PreviewCompleteness.Failed, true) => "Incomplete preview: the dry run failed. It found these changes first.\n\n" + FormatChanges(),
        (PreviewCompleteness.HadErrors, false) =>
            "This preview may be incomplete, because the command reported an error. It found no change, so the step cannot make any.\n",
        (PreviewCompleteness.HadErrors, true) =>
            "This preview may be incomplete, because the command reported an error. The step can change only these objects.\n\n" + FormatChanges(),
        (_, true) => FormatChanges(),
        (PreviewCompleteness.Script, _) => "The script's dry run sent no change to the cluster, so the step cannot make any.\n",
        _ => NoChanges,
    };

    /// <summary>
    /// Returns every text with which these changes may have been approved. A passing error must not void an approval, and neither must an
    /// upgrade of the worker while the run waits.
    /// </summary>
    internal IEnumerable<string> FormatEquivalentTexts()
    {
        yield return Format(PreviewCompleteness.Complete);
        yield return Format(PreviewCompleteness.Script);
        yield return Format(PreviewCompleteness.HadErrors);
        // Level 7 does not show how many objects with a generated name are created.
        if (HasChanges && _counts.Values.All(count => count == 1))
        {
            yield return string.Join('\n', _counts.Keys.Select(entry => (entry.Path, Text: $"{entry.Heading}\n{entry.LevelSevenDetails ?? entry.Details}"))
                .Distinct().OrderBy(entry => entry.Path, StringComparer.Ordinal).ThenBy(entry => entry.Text, StringComparer.Ordinal)
                .Select(entry => entry.Text));
        }
    }

    private static string FormatTotal(string action, int count) =>
        count.ToString(CultureInfo.InvariantCulture) + (action == "unchanged" ? " " : " to ") + action;

    private string FormatChanges()
    {
        // Sorted, because clients such as Helm send their requests concurrently.
        var entries = _counts.Keys.Select(entry => (entry.Path, entry.Phase, entry.Action, Count: _counts[entry], Text: FormatEntry(entry)))
            .OrderBy(entry => entry.Path, StringComparer.Ordinal).ThenBy(entry => entry.Phase).ThenBy(entry => entry.Text, StringComparer.Ordinal)
            .ToList();
        if (entries.Count <= 1 || (entries.Count <= MaxShortEntries && entries.Sum(entry => entry.Text.Length) <= MaxShortLength))
            return string.Join('\n', entries.Select(entry => entry.Text));

        // An approval request shows only the start of a long preview.
        var groups = entries.GroupBy(entry => entry.Action, StringComparer.Ordinal).OrderBy(group => Array.IndexOf(ActionOrder, group.Key)).ToList();
        var totals = groups.Select(group => FormatTotal(group.Key, group.Key == "create"
            ? group.Sum(entry => entry.Count)
            : group.DistinctBy(entry => entry.Path, StringComparer.Ordinal).Count()));
        return string.Join('\n', groups.SelectMany(group => group).Select(entry => entry.Text).Prepend($"Objects: {string.Join(", ", totals)}\n"));
    }

    private string FormatEntry(Entry entry) => _counts[entry] > 1
        ? string.Create(CultureInfo.InvariantCulture, $"{entry.Heading}\n  ({_counts[entry]} objects)\n{_maskedDetails[entry]}")
        : $"{entry.Heading}\n{_maskedDetails[entry]}";

    private sealed record Entry(string Path, int Phase, string Action, string Heading, string Details, string? LevelSevenDetails);
}
