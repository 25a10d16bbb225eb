using Cavra.Actors.WorkerAgent.Changes;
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
internal sealed class PreviewReport : IChangePreview
{
    internal const string UnchangedDetails = "  (no change)\n";
    private const string NoChanges = "No changes: the command did not try to change the cluster.\n";
    private readonly ChangeReport _report = new(["delete", "evict", "update", "create", "unchanged"]);
    private readonly List<PreviewedChange> _changes = [];
    private readonly HashSet<string> _createdPaths = new(StringComparer.Ordinal);

    /// <summary>Every request that the step may repeat for real, with one item per request.</summary>
    internal IReadOnlyList<PreviewedChange> Changes => _changes;

    internal bool HasChanges => _report.Counts.Count > 0;

    /// <summary>Whether an error may have kept changes out of the preview.</summary>
    internal bool HasGap { get; set; }

    /// <summary>Adds a change.</summary>
    /// <param name="request">The client's request.</param>
    /// <param name="shown">The verb and the object to display.</param>
    /// <param name="details">The lines below the heading.</param>
    /// <param name="equivalentDetails">
    /// Other lines for the same effect, which a stored approval may have instead. They must not leave out an
    /// affected object, because an approval from before that object existed has the same text.
    /// </param>
    internal void Add(KubernetesRequestInfo request, KubernetesRequestInfo shown, string details, string? equivalentDetails = null)
    {
        var heading = string.Concat(shown.ToString().Select(character => char.IsControl(character) ? '?' : character));
        var path = shown.ObjectPath ?? shown.CollectionPath;
        // A deletion is listed before the creation that replaces the object, and after the creation of a temporary object.
        var phase = shown.Verb == "create" ? 1 : _createdPaths.Contains(path) ? 2 : 0;
        if (phase == 1)
            _createdPaths.Add(path);
        var entry = new Entry(path, phase, details == UnchangedDetails ? "unchanged" : shown.Verb, heading, details, equivalentDetails);
        var change = PreviewedChange.For(request, shown.Name);
        if (!_report.TryAdd(entry, change.HasGeneratedName))
            throw new KubernetesRefusalException($"the preview is longer than {ChangeReport.MaxLength} characters. Split the change into several steps");
        _changes.Add(change);
    }

    /// <summary>Allows a further request for an object whose entry already covers it.</summary>
    internal void AddWithoutEntry(KubernetesRequestInfo request) => _changes.Add(PreviewedChange.For(request, request.Name));

    /// <inheritdoc cref="ChangeReport.MaskDetails"/>
    internal void MaskDetails(Func<string, string> mask) => _report.MaskDetails(mask);

    /// <inheritdoc cref="ChangeReport.Format"/>
    internal string FormatChanges() => _report.Format();

    /// <summary>Returns the text for approvers. Call <see cref="MaskDetails"/> first.</summary>
    internal string Format(PreviewCompleteness completeness) => (completeness, HasChanges) switch
    {
        (PreviewCompleteness.Failed, false) => "Incomplete preview: the dry run failed before it found any change.\n",
        (PreviewCompleteness.Failed, true) => "Incomplete preview: the dry run failed. It found these changes first.\n\n" + _report.Format(),
        (PreviewCompleteness.HadErrors, false) =>
            "This preview may be incomplete, because the command reported an error. It found no change, so the step cannot make any.\n",
        (PreviewCompleteness.HadErrors, true) =>
            "This preview may be incomplete, because the command reported an error. The step can change only these objects.\n\n" + _report.Format(),
        (_, true) => _report.Format(),
        (PreviewCompleteness.Script, _) => "The script's dry run sent no change to the cluster, so the step cannot make any.\n",
        _ => NoChanges,
    };

    /// <summary>
    /// Returns every text with which these changes may have been approved. A passing error must not void an approval, and neither must an
    /// upgrade of the worker while the run waits.
    /// </summary>
    public IEnumerable<string> FormatEquivalentTexts()
    {
        yield return Format(PreviewCompleteness.Complete);
        yield return Format(PreviewCompleteness.Script);
        yield return Format(PreviewCompleteness.HadErrors);
        // A stored approval may list the objects by path. That text does not show how many objects with a generated name are created.
        if (HasChanges && _report.Counts.Values.All(count => count == 1))
        {
            yield return string.Join('\n', _report.Counts.Keys.Cast<Entry>()
                .Select(entry => (entry.Path, Text: $"{entry.Heading}\n{entry.EquivalentDetails ?? entry.Details}"))
                .Distinct().OrderBy(entry => entry.Path, StringComparer.Ordinal).ThenBy(entry => entry.Text, StringComparer.Ordinal)
                .Select(entry => entry.Text));
        }
    }

    private sealed record Entry(string Path, int Phase, string Action, string Heading, string Details, string? EquivalentDetails)
        : ChangeEntry(Path, Phase, Action, Heading, Details);
}
