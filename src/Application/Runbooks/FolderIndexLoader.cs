using System.Collections.Concurrent;
using Cavra.Actors.Identity;
using Cavra.Actors.Policy.Folders;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Runbooks;

/// <summary>Loads and caches the stored folders whose scripts policy analyzes. A folder that is not stored cannot run, and is left out.</summary>
public sealed class FolderIndexLoader(IInputFileStore files, PolicyDataProvider policy)
{
    private const int MaxCachedFolders = 256;
    private const int MaxCachedBytes = 64 << 20;

    private readonly ConcurrentDictionary<(TenantId Tenant, string Digest), FolderIndex> _cache = new();

    public Task<IReadOnlyDictionary<string, FolderIndex>> LoadAsync(TenantId tenant, Runbook runbook, CancellationToken cancellationToken)
    {
        var folders = runbook.EnumerateAllSteps().Select(entry => entry.Step.Folder).Where(folder => folder?.Sha256 is not null);
        return LoadAllAsync(tenant, folders.Select(folder => folder!.Sha256!), cancellationToken);
    }

    public Task<IReadOnlyDictionary<string, FolderIndex>> LoadAsync(TenantId tenant, SessionPlan plan, CancellationToken cancellationToken)
    {
        var archives = plan.Steps.Select(StepFolder.FindArchive).OfType<InputFile>();
        return LoadAllAsync(tenant, archives.Select(archive => archive.Sha256), cancellationToken);
    }

    /// <summary>Describes the scripts of a saved runbook that the active policy denies, or gives a second approver.</summary>
    public async Task<List<string>> ListWarningsAsync(TenantId tenant, RunbookDocument document, CancellationToken cancellationToken)
    {
        var canHaveFolder = document.CanonicalJson.Contains($"\"{StepFolder.Field}\"", StringComparison.Ordinal);
        if (!canHaveFolder || RunbookLoader.LoadStored(document.CanonicalJson).Runbook is not { } runbook)
            return [];
        return FolderScriptReport.ListWarnings(runbook, await LoadAsync(tenant, runbook, cancellationToken), policy.GetForTenant(tenant));
    }

    private async Task<IReadOnlyDictionary<string, FolderIndex>> LoadAllAsync(
        TenantId tenant, IEnumerable<string> digests, CancellationToken cancellationToken)
    {
        var folders = ImmutableDictionary<string, FolderIndex>.Empty;
        foreach (var digest in digests.Distinct(StringComparer.Ordinal))
        {
            if ((_cache.GetValueOrDefault((tenant, digest)) ?? await ReadAsync(tenant, digest, cancellationToken)) is { } folder)
                folders = folders.Add(digest, folder);
        }

        return folders;
    }

    private async Task<FolderIndex?> ReadAsync(TenantId tenant, string digest, CancellationToken cancellationToken)
    {
        // A runbook's own text can state any size, so use the stored one.
        var sizes = await files.RetainAndGetSizesAsync(tenant, [digest], cancellationToken);
        if (!sizes.TryGetValue(digest, out var size))
            return null;

        await using var archive = new StoredArchiveStream(files, tenant, digest, size);
        var folder = await FolderIndexReader.ReadAsync(archive, cancellationToken);
        if (_cache.Count >= MaxCachedFolders || _cache.Values.Sum(cached => cached.Size) + folder.Size > MaxCachedBytes)
            _cache.Clear();
        return _cache[(tenant, digest)] = folder;
    }
}
