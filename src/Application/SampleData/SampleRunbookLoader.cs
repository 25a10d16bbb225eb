using Cavra.Actors.Application.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Sessions;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Application.SampleData;

/// <summary>Stores the sample runbooks for tenants, and keeps each one up to date until someone stores their own version of it.</summary>
public sealed partial class SampleRunbookLoader(IGrainFactory grains, IInputFileStore files, ILogger<SampleRunbookLoader> logger)
{
    private const string SystemSubject = "system";
    private const string FirstReleaseSubject = "admin";

    // The only part of a sample that differs between installations. The sample that uses this path documents the substitution.
    private const string SampleTriagePath = "/var/lib/cavra-actors/triage";

    /// <summary>Loads the runbooks in a folder. A failure is logged, and the next start retries.</summary>
    public async Task LoadSamplesAsync(string folder, IReadOnlyList<string> tenants, DataDirectory data, CancellationToken cancellationToken)
    {
        var samples = LoadedSampleTracker.Load(data);
        var allStored = true;
        foreach (var file in Directory.EnumerateFiles(folder).Where(f => Path.GetExtension(f) is ".yaml" or ".md").Order(StringComparer.Ordinal))
        {
            var text = (await File.ReadAllTextAsync(file, cancellationToken))
                .Replace(SampleTriagePath, data.TriageSocketDirectory, StringComparison.Ordinal);
            var id = RunbookLoader.ReadRunbookId(text) ?? Path.GetFileNameWithoutExtension(file);
            foreach (var tenant in tenants)
                try
                {
                    await StoreSampleAsync(tenant, id, text, file, samples);
                }
                catch (Exception e) when (!cancellationToken.IsCancellationRequested)
                {
                    // The machine or database is busy. The server runs without this sample and retries on the next start.
                    LogSampleStoreFailed(e, id);
                    allStored = false;
                }
        }

        // Save the digests only if every sample was stored. With a partial record, the next start would mistake samples from the first
        // release for user edits.
        if (allStored) samples.Save();
    }

    /// <summary>Saves one YAML sample, unless the tenant has a runbook with its ID. A failure is logged.</summary>
    public async Task AddIfMissingAsync(string folder, string id, TenantId tenant, CancellationToken cancellationToken)
    {
        try
        {
            var catalog = grains.GetGrain<IRunbookCatalog>(tenant.Value);
            if (await catalog.GetRunbookAsync(id, null) is not null) return;
            var text = await File.ReadAllTextAsync(Path.Combine(folder, id + ".yaml"), cancellationToken);
            var actor = Actor.ForSystem(tenant) with { Roles = [Roles.Admin] };
            var command = new PutRunbook(actor, id, text, "application/yaml", null, null) { IsCreateOnly = true };
            var reply = await catalog.SaveRunbookAsync(command);
            if ((reply.Refusal?.Detail ?? reply.Problems.FirstOrDefault()?.Message) is { } problem) LogSampleRefused(id, problem);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            LogSampleRefused(id, e.Message);
        }
    }

    private async Task StoreSampleAsync(string tenant, string id, string text, string file, LoadedSampleTracker samples)
    {
        var catalog = grains.GetGrain<IRunbookCatalog>(tenant);
        var newest = await catalog.GetRunbookAsync(id, null);
        if (newest is not null && await catalog.GetRetirementAsync(id) is not null) return;
        if (newest is not null && newest.Source != text && !IsUnmodifiedSample(newest, samples, tenant))
        {
            // Warn only if the file has changed since it was last loaded, not on every start.
            if (!samples.IsLastLoadedText(tenant, id, text)) LogUserVersionKept(id, newest.Version, newest.CreatedBy, file);
            return;
        }

        var folders = await StoreFoldersAsync(new TenantId(tenant), text, file);
        if (newest?.Source != text || folders.Values.Any(digest => !newest.CanonicalJson.Contains(digest, StringComparison.Ordinal)))
        {
            var actor = new Actor { Subject = SystemSubject, Tenant = new TenantId(tenant), Roles = [Roles.Admin] };
            var type = Path.GetExtension(file) == ".md" ? "text/markdown" : "application/yaml";
            var reply = await catalog.SaveRunbookAsync(new PutRunbook(actor, id, text, type, null, null) { Folders = folders });
            if (reply.Refusal is { } refusal) LogSampleRefused(id, refusal.Detail);
            else if (reply.Problems.Length > 0) LogSampleRefused(id, $"line {reply.Problems[0].Line}: {reply.Problems[0].Message}");
            // A change to comments alone creates no new version, so the stored text can differ from the file.
            newest = reply.Document;
        }

        if (newest is not null) samples.RecordLoadedText(tenant, id, newest.Source);
    }

    private async Task<ImmutableSortedDictionary<string, string>> StoreFoldersAsync(TenantId tenant, string text, string file)
    {
        var stored = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        foreach (var path in RunbookLoader.ReadFolderPaths(text))
        {
            using var archive = FolderArchive.Create(
                Path.GetFullPath(path, Path.GetDirectoryName(file)!), Path.GetTempPath(), InputFile.MaxBytes, InputFile.MaxBytes);
            stored[path] = archive.Sha256;
            await files.TrySaveAsync(
                tenant, archive.Sha256, await archive.ReadPartAsync(archive.Parts[0], CancellationToken.None), CancellationToken.None);
        }

        return stored.ToImmutable();
    }

    /// <summary>
    /// Returns whether the latest version came from the sample file and not from a user. The first release stored samples as <c>admin</c>
    /// and recorded no digests, so in that case version 1 is treated as the file's.
    /// </summary>
    private static bool IsUnmodifiedSample(RunbookDocument newest, LoadedSampleTracker samples, string tenant) => newest.CreatedBy == SystemSubject
        || (samples.IsFirstLoad
            ? newest.Version == 1 && newest.CreatedBy == FirstReleaseSubject
            : samples.IsLastLoadedText(tenant, newest.RunbookId, newest.Source));
}
