using System.Security.Cryptography;
using Cavra.Actors.Application.Sources;
using Cavra.Actors.Identity;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Runbooks;

/// <summary>
/// Stores the archives of step folders, with one part in memory at a time. The list of parts is written last, so an interrupted upload
/// leaves only unused parts, which expire.
/// </summary>
public sealed class FolderArchiveService(IInputFileStore files, IDatabaseDisk disk)
{
    /// <summary>Stores the archives of a commit. Returns the reason if one cannot be stored.</summary>
    public async Task<Refusal?> SaveCommitArchivesAsync(TenantId tenant, CommitContent content, CancellationToken cancellationToken)
    {
        foreach (var archive in content.Archives)
        {
            if (await SaveArchiveAsync(tenant, archive, cancellationToken) is { } refusal) return refusal;
        }

        return null;
    }

    private async Task<Refusal?> SaveArchiveAsync(TenantId tenant, FolderArchive archive, CancellationToken cancellationToken)
    {
        var digests = archive.Parts.Select(part => part.Sha256).ToList();
        var stored = await files.RetainAndGetSizesAsync(tenant, digests, cancellationToken);
        foreach (var part in archive.Parts.Where(part => !stored.ContainsKey(part.Sha256)).DistinctBy(part => part.Sha256))
        {
            var content = await archive.ReadPartAsync(part, cancellationToken);
            if (!await disk.HasRoomAsync(content.Length, cancellationToken))
                return IDatabaseDisk.Full;
            if (!await files.TrySaveAsync(tenant, part.Sha256, content, cancellationToken))
                return Refusal.Create(ApiError.FilesFull, "The tenant's file storage quota has been reached.");
        }

        if (digests.Count > 1) await files.SavePartListAsync(tenant, archive.Sha256, archive.Size, digests, cancellationToken);
        return null;
    }

    /// <summary>Stores an archive that consists of uploaded parts, or returns the parts that must be uploaded first.</summary>
    public async Task<(ImmutableArray<string> MissingParts, Refusal? Refusal)> JoinPartsAsync(
        TenantId tenant, string sha256, IReadOnlyList<string> parts, CancellationToken cancellationToken)
    {
        var sizes = await files.RetainAndGetSizesAsync(tenant, [sha256, .. parts], cancellationToken);
        if (sizes.ContainsKey(sha256)) return ([], null);
        ImmutableArray<string> missing = [.. parts.Where(part => !sizes.ContainsKey(part)).Distinct(StringComparer.Ordinal)];
        if (!missing.IsEmpty) return (missing, null);
        var size = parts.Sum(part => sizes[part]);
        if (size is <= InputFile.MaxBytes or > InputFile.MaxFolderBytes || parts.Any(part => sizes[part] > InputFile.MaxBytes))
        {
            return ([], Refusal.Create(size > InputFile.MaxFolderBytes ? ApiError.FileTooLarge : ApiError.ValidationFailed,
                $"The parts add up to {size} bytes. Each part must be an uploaded file, and the total size must be more than {InputFile.MaxBytes >> 20} MiB "
                + $"and at most {InputFile.MaxFolderBytes >> 20} MiB. If the archive is below this range, upload it as a single file."));
        }

        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var part in parts) hash.AppendData(await files.LoadContentAsync(tenant, part, cancellationToken) ?? []);
        if (Convert.ToHexStringLower(hash.GetHashAndReset()) is var actual && actual != sha256)
        {
            return ([], Refusal.Create(
                ApiError.DigestMismatch, $"The SHA-256 digest of the joined parts is {actual}, not {sha256}. Check the order of the parts."));
        }

        await files.SavePartListAsync(tenant, sha256, size, parts, cancellationToken);
        return ([], null);
    }
}
