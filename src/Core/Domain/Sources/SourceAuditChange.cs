using Cavra.Actors.Policy;
using Cavra.Actors.Sources;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sources;

/// <summary>
/// An audit entry for the creation, change or removal of a source. The audit log is append-only and every release writes it, so it also
/// shows who controlled the source of a past proposal.
/// </summary>
/// <param name="Action"><see cref="PutAction"/> or <see cref="RemoveAction"/>.</param>
/// <param name="Actor">The subject who made the change.</param>
/// <param name="Detail">The entry's detail, which may lack the parts that <see cref="FormatAuditDetail"/> adds to the path.</param>
/// <param name="LastKnownOwner">The subject's owner according to the directory. Used if the detail names none.</param>
public sealed record SourceAuditChange(DateTimeOffset At, string Action, string Actor, string Detail, string? LastKnownOwner)
{
    /// <summary>The audit action for creating or changing a source.</summary>
    public const string PutAction = "source.put";

    /// <summary>The audit action for removing a source.</summary>
    public const string RemoveAction = "source.remove";

    /// <summary>Formats the audit detail of a change.</summary>
    /// <param name="before">The previous settings; null for a new source.</param>
    /// <param name="after">The new settings.</param>
    /// <param name="owner">The owner of the service account that made the change; null for a person.</param>
    public static string FormatAuditDetail(RunbookSource? before, RunbookSource after, string? owner)
    {
        var changed = before is null ? "all" : string.Join(", ", ListChangedFields(before, after).DefaultIfEmpty("nothing"));
        return $"{after.Url} {after.Ref} {after.Path}".TrimEnd() + (owner is null ? "" : $"; owner: {owner}") + $"; changed: {changed}";
    }

    /// <summary>Lists everyone who created or changed a proposal's source before the proposal was decided.</summary>
    /// <param name="proposal">A proposal made by a source.</param>
    /// <param name="changes">All changes to sources of that name, oldest first.</param>
    public static ImmutableArray<string> FindEditors(PolicyProposal proposal, IEnumerable<SourceAuditChange> changes)
    {
        var editors = new SortedSet<string>(StringComparer.Ordinal);
        var wasRemoved = false;
        foreach (var change in changes.Where(c => proposal.DecidedAt is null || c.At <= proposal.DecidedAt))
        {
            // A source that was removed and re-added before the proposal is a different source, so discard its earlier editors.
            if (wasRemoved && change.At <= proposal.ProposedAt) editors.Clear();
            wasRemoved = change.Action == RemoveAction;
            if (wasRemoved || PhraseFallback.IsHarmlessSourceChange(change.Detail)) continue;
            editors.Add(change.Actor);
            if ((PhraseFallback.FindSourceEditorOwner(change.Detail) ?? change.LastKnownOwner) is { } owner) editors.Add(owner);
        }

        return [.. editors];
    }

    private static IEnumerable<string> ListChangedFields(RunbookSource before, RunbookSource after) => new (string Name, bool Differs)[]
    {
        ("url", before.Url != after.Url),
        ("ref", before.Ref != after.Ref),
        ("path", before.Path != after.Path),
        ("credential", before.Credential != after.Credential),
        ("host_keys", !before.HostKeys.SequenceEqual(after.HostKeys)),
        ("signers", before.Signers != after.Signers),
        ("policy", before.Policy != after.Policy),
        ("inventory", before.Inventory != after.Inventory),
        ("environment", before.Environment != after.Environment),
        ("user", before.User != after.User),
        ("key_credential", before.KeyCredential != after.KeyCredential),
        ("adopt", before.Adopt != after.Adopt),
        ("every_seconds", before.EverySeconds != after.EverySeconds),
    }.Where(f => f.Differs).Select(f => f.Name);
}
