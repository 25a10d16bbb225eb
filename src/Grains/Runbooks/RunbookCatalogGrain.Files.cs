using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grains.Runbooks;

/// <summary>Looks up the stored folders that a runbook refers to.</summary>
internal sealed partial class RunbookCatalogGrain
{
    /// <summary>
    /// Resolves the folders that the runbook's steps reference. Uses the folders uploaded with the runbook, and falls back to those of the
    /// latest version, because a text editor does not upload them again.
    /// </summary>
    private async Task<(Runbook Runbook, Refusal? Lacking)> ResolveFoldersAsync(Runbook runbook, ImmutableSortedDictionary<string, string>? uploaded)
    {
        uploaded ??= ImmutableSortedDictionary<string, string>.Empty;
        if (StepFolder.GetUnstoredPaths(runbook) is not { Count: > 0 } unresolved)
            return (runbook, null);
        var stored = _latest.GetValueOrDefault(runbook.RunbookId) is { } newest
            ? StepFolder.GetStoredFoldersByPath(newest.Runbook).ToDictionary()
            : [];
        var sizes = await files.RetainAndGetSizesAsync(Tenant, [.. uploaded.Values], CancellationToken.None);
        foreach (var (path, digest) in uploaded)
        {
            if (sizes.TryGetValue(digest, out var size)) stored[path] = new(path, size, digest);
        }

        var missing = unresolved.Where(path => !stored.ContainsKey(path)).ToList();
        runbook = StepFolder.AttachStoredFolders(runbook, stored);
        if (StepFolder.ValidateSizes(runbook) is { } tooLarge) return (runbook, Refusal.Create(ApiError.FileTooLarge, tooLarge));
        return (runbook, missing.Count == 0 ? null : Refusal.Create(
            ApiError.FolderMissing,
            $"The folder {missing[0]} was not uploaded with the runbook. Put it next to the runbook file and run `cavra runbook apply FILE`."));
    }
}
