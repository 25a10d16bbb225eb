using Cavra.Actors.Policy.Standing;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Shells;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Runbooks;

/// <summary>The effect of a new version on the shells of a runbook's scripts, and on its standing approvals.</summary>
internal sealed class RunbookEdit
{
    private readonly string _text;
    private readonly CatalogEntry? _current;
    private readonly ImmutableArray<NamedValue> _granted;
    private readonly ShellComparison _shells;

    /// <param name="current">The latest version, or null if it is missing or invalid.</param>
    /// <param name="granted">The digest that each standing approval binds, by its ID.</param>
    public RunbookEdit(Runbook written, string text, CatalogEntry? current, ImmutableArray<NamedValue> granted)
    {
        _text = text;
        _current = current;
        _granted = granted;
        _shells = new(written, current?.Runbook, current is { IsMarkdown: true });
    }

    public Runbook Runbook => _shells.Runbook;

    /// <summary>Whether the document equals the latest version. The default shell alone makes no new version.</summary>
    public bool IsUnchanged => _current is not null
        && _current.Document.Digest == CanonicalRunbookSerializer.ComputeDigest(_shells.WithStoredShells)
        && ShellComparison.HaveSameShebangs(_current.Document.Source, _text)
        && _current.Runbook.OptionalInputs.SetEquals(Runbook.OptionalInputs);

    public List<string> EndedGrants => field ??= _current is null ? [] : GrantBinding.ListEndedGrants(_granted, _current.Runbook, Runbook);

    /// <summary>Names the scripts that the default shell changes, or returns null if it changes none.</summary>
    public string? DescribeShellChange() => _shells.HasChanges ? $"{_shells.Summary}. To keep the earlier meaning, {_shells.Fix}." : null;

    /// <summary>Also states whether a standing approval ends.</summary>
    public string? DescribeSavedShellChange()
    {
        var grants = EndedGrants.Count == 0 ? "No standing approval ends." : $"This version ends the standing approval {string.Join(", ", EndedGrants)}.";
        return DescribeShellChange() is { } change ? $"{change} {grants}" : null;
    }

    /// <summary>Returns the problem if the default shell alone would end a standing approval, or null.</summary>
    public string? FindUnintendedEnd()
    {
        if (!_shells.HasChanges) return null;
        var ended = EndedGrants.Except(GrantBinding.ListEndedGrants(_granted, _current!.Runbook, _shells.WithStoredShells)).ToList();
        if (ended.Count == 0) return null;
        return $"{_shells.Summary}. That would end the standing approval {string.Join(", ", ended)}. To keep it, {_shells.Fix}. "
            + "To use the new default, revoke the standing approval first.";
    }
}
