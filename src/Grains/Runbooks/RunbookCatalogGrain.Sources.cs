using Cavra.Actors.Domain.Sources;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sources;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grains.Runbooks;

/// <summary>Runbooks synced from a repository. Each commit is stored atomically.</summary>
internal sealed partial class RunbookCatalogGrain
{
    public async Task<TakenRunbooks> ImportCommitAsync(TakeRunbooks command)
    {
        var (now, subject) = (time.GetUtcNow(), SourceSyncUpdate.GetSourceSubject(command.Source));
        // A path can map to several runbooks, because the runbook ID in a file may have changed.
        var stored = _latest.Values.Where(e => e.Document.Origin?.Source == command.Source)
            .ToLookup(e => e.Document.Origin!.Path, StringComparer.Ordinal);
        var commitFiles = command.Files.Select(f => CommitFile.FromRepositoryFile(
            f, stored[f.Path].FirstOrDefault(e => e.Document.Source == f.Text && IsSignatureCurrent(e.Document, command)))).ToList();
        var ids = commitFiles.Select(f => f.Id).ToHashSet(StringComparer.Ordinal);
        var removal = new RunbookRemoval(command, _latest.Values.Select(e => e.Document).Concat(_outdated.Values.Select(o => o.Document))
            .Where(d => d.Origin?.Source == command.Source && !ids.Contains(d.RunbookId) && !_retired.ContainsKey(d.RunbookId)));
        var removedIds = removal.RunbookIds;
        // Restore only runbooks that this source retired. A commit must not override a retirement made by someone else.
        var restoredIds = _retired.Where(r => r.Value.By == subject && ids.Contains(r.Key)).Select(r => r.Key).ToImmutableArray();
        var retirement = new RunbookRetirement(subject, now, removal.GetCommonReason());
        var pending = new PendingCatalog(
            _latest, _retired.RemoveRange(restoredIds).AddRange(removedIds.Select(id => KeyValuePair.Create(id, retirement))), _outdated);
        var problems = removal.FindUnreadFiles().ToList();
        foreach (var file in RunbookDependencySorter.SortByDependencies(commitFiles, f => f.Id, f => f.Uses))
        {
            if (await StageCommitFileAsync(command, file, pending, now) is { Length: > 0 } fileProblems) problems.AddRange(fileProblems);
        }

        foreach (var duplicates in commitFiles.Where(f => f.Id is not null).GroupBy(f => f.Id, StringComparer.Ordinal).Where(g => g.Count() > 1))
            problems.Add(new(duplicates.Last().File.Path, 1, 1, $"Duplicate runbook_id {duplicates.Key}: it is also used in {duplicates.First().File.Path}."
                + (duplicates.Any(f => f.IsNamedByFile) ? " A file without runbook_id takes its ID from its name, so rename it or add one." : "")));
        if (problems.Count > 0) return new([.. problems.OrderBy(p => p.Path, StringComparer.Ordinal).Take(FileProblem.MaxPerCommit)], null);

        AuditEntry CreateAuditEntry(string action, string target, string? detail) =>
            new(now, subject, Tenant, action, target, "ok", null, null, detail);
        var audit = pending.NewVersions.Select(d => CreateAuditEntry("runbook.put", $"{d.RunbookId}@{d.Version}", $"{d.Digest} {d.Origin}"))
            .Concat(removedIds.Select(id => CreateAuditEntry("runbook.retire", id, removal.GetReason(id))))
            .Concat(restoredIds.Select(
                id => CreateAuditEntry("runbook.restore", id, $"its file was restored in commit {command.Commit[..RunbookOrigin.ShortHashLength]}")));
        if (pending.NewVersions.Count + removedIds.Length + restoredIds.Length == 0) return new([], null);
        switch (await store.ApplyChangesAsync(Tenant, pending.NewVersions, removedIds, retirement, restoredIds, [.. audit]))
        {
            case AppendOutcome.Committed:
                (_latest, _retired, _outdated) = (pending.Newest, pending.Retired, pending.Outdated);
                var storedIds = pending.NewVersions.Select(d => d.RunbookId);
                var taken = new TakenRunbooks([], null) { Stored = [.. storedIds], Retired = removedIds, RestoredCount = restoredIds.Length };
                return taken with { ShellWarnings = [.. pending.ShellWarnings] };
            case AppendOutcome.Conflict:
                DeactivateOnIdle();
                return new([], Refusal.Create(ApiError.VersionConflict, "Someone else saved one of the runbooks at the same time."));
            default:
                return new([], Refusal.Create(ApiError.Unavailable, "Could not save the runbooks to the database. Nothing was changed."));
        }
    }

    /// <summary>Returns a refusal if the runbook is synced from a repository and so cannot be edited directly; otherwise null.</summary>
    private Refusal? RefuseIfSynced(RunbookDocument? current) =>
        current?.Origin is { } origin && sources.GetItems(Tenant).ContainsKey(origin.Source)
            ? Refusal.Create(
                ApiError.RunbookFollowsSource,
                $"{current.RunbookId} is synced from {origin.Path} in repository {origin.Source}. Edit it there and commit the change.")
            : null;

    /// <summary>
    /// Loads a file against the pending catalog and adds it if it has changed. Returns the file's problems, or an empty array if it is
    /// valid.
    /// </summary>
    private async Task<FileProblem[]> StageCommitFileAsync(TakeRunbooks command, CommitFile commitFile, PendingCatalog pending, DateTimeOffset now)
    {
        if (commitFile.IsUnchanged) return [];
        var file = commitFile.File;
        FileProblem CreateFileProblem(string message) => new(file.Path, 1, 1, message);
        var loaded = RunbookLoader.Load(file.Text, RunbookLoader.GetFormatForContentType(file.ContentType), pending.Usable, commitFile.Id);
        if (loaded.Runbook is not { } runbook)
            return [.. loaded.Problems.Select(p => FileProblem.FromRunbookProblem(file.Path, p))];
        (runbook, var folderRefusal) = await ResolveFoldersAsync(runbook, file.Folders);
        if (folderRefusal is not null) return [CreateFileProblem(folderRefusal.Detail)];
        var current = FindLatestDocument(runbook.RunbookId);
        if (current?.Origin is { } other && other.Source != command.Source && RefuseIfSynced(current) is not null)
            return [CreateFileProblem($"{runbook.RunbookId} is already synced from {other.Path} in repository {other.Source}.")];
        var edit = new RunbookEdit(runbook, file.Text, _latest.GetValueOrDefault(runbook.RunbookId), command.GrantedDigests);
        runbook = edit.Runbook;
        var digest = CanonicalRunbookSerializer.ComputeDigest(runbook);
        var writtenDigest = edit.IsUnchanged ? current!.Digest : digest;
        if (commitFile.IsNamedByFile && NamingFileRules.CheckSyncedFile(command.Source, file.Path, writtenDigest, current) is { } collision)
            return [CreateFileProblem(collision)];
        var isSameFile = current?.Origin is { } own && own.Source == command.Source && own.Path == file.Path;
        if (isSameFile && edit.IsUnchanged && IsSignatureCurrent(current!, command)) return [];
        if (edit.FindUnintendedEnd() is { } unintended) return [CreateFileProblem(unintended)];
        if (edit.DescribeSavedShellChange() is { } warning) pending.ShellWarnings.Add($"{file.Path}: {warning}");
        pending.AddVersion(new(
            new(
                runbook.RunbookId, (current?.Version ?? 0) + 1, digest, file.Text, file.ContentType, CanonicalRunbookSerializer.ToJson(runbook), now,
                SourceSyncUpdate.GetSourceSubject(command.Source))
            {
                Origin = new(command.Source, command.Commit, file.Path) { Signed = command.Signed, SignersDigest = command.SignersDigest },
                AllowsStandardProfile = await Planner.AllowsStandardProfileAsync(runbook, current, RegistryStamp),
                FollowsAuthor = await Planner.FollowsAuthorAsync(runbook, current, RegistryStamp),
                PredatesV1 = current?.Digest == digest && current.PredatesV1,
            },
            runbook));
        return [];
    }

    /// <summary>
    /// Returns whether the stored version already records the commit's signature status. When a source's signers change, an unchanged
    /// runbook is stored again to record that the new signers signed its commit.
    /// </summary>
    private static bool IsSignatureCurrent(RunbookDocument document, TakeRunbooks command) =>
        !command.Signed || (document.Origin!.Signed && document.Origin.SignersDigest == command.SignersDigest);

    /// <summary>A runbook file in a commit, with its runbook ID and the IDs of the runbooks that it uses.</summary>
    /// <param name="IsUnchanged">Whether the file is unchanged and can be skipped, which avoids parsing every file of a large repository.</param>
    private sealed record CommitFile(RepositoryRunbook File, string? Id, IReadOnlyList<string> Uses, bool IsUnchanged)
    {
        public bool IsNamedByFile { get; private init; }

        public static CommitFile FromRepositoryFile(RepositoryRunbook file, CatalogEntry? stored)
        {
            var isSame = stored is not null
                && file.Folders.Values.All(digest => stored.Document.CanonicalJson.Contains(digest, StringComparison.Ordinal));
            // A runbook that uses other runbooks is always reloaded, because those may have changed.
            if (isSame && stored!.Runbook.Uses.IsEmpty) return new(file, stored.Document.RunbookId, [], IsUnchanged: true);
            var format = RunbookLoader.GetFormatForContentType(file.ContentType);
            var declaredId = RunbookLoader.ReadRunbookId(file.Text, format);
            var uses = RunbookLoader.ReadUsedRunbookIds(file.Text, format);
            return new(file, declaredId ?? RunbookIds.FromFilePath(file.Path), uses, IsUnchanged: false) { IsNamedByFile = declaredId is null };
        }
    }
}
