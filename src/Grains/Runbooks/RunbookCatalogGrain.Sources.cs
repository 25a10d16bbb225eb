using Cavra.Actors.Domain.Sources;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sources;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grains.Runbooks;

/// <summary>Runbooks synced from a repository. Each commit is stored atomically.</summary>
internal sealed partial class RunbookCatalogGrain
{
    public async Task<TakenRunbooks> Take(TakeRunbooks command)
    {
        var (now, subject) = (time.GetUtcNow(), SourceNews.Subject(command.Source));
        // A path can map to several runbooks, because the runbook ID in a file may have changed.
        var stored = _newest.Values.Where(e => e.Document.Origin?.Source == command.Source)
            .ToLookup(e => e.Document.Origin!.Path, StringComparer.Ordinal);
        var given = command.Files.Select(f => CommitFile.Of(
            f, stored[f.Path].FirstOrDefault(e => e.Document.Source == f.Text && IsAsSigned(e.Document, command)))).ToList();
        var ids = given.Select(f => f.Id).ToHashSet(StringComparer.Ordinal);
        var gone = _newest.Values.Select(e => e.Document).Concat(_outdated.Values.Select(o => o.Document))
            .Where(d => d.Origin?.Source == command.Source && !ids.Contains(d.RunbookId) && !_retired.ContainsKey(d.RunbookId))
            .Select(d => d.RunbookId).Order(StringComparer.Ordinal).ToImmutableArray();
        // Restore only runbooks that this source retired. A commit must not override a retirement made by someone else.
        var back = _retired.Where(r => r.Value.By == subject && ids.Contains(r.Key)).Select(r => r.Key).ToImmutableArray();
        var retirement = new RunbookRetirement(subject, now, $"its file was removed in commit {command.Commit[..RunbookOrigin.ShortHash]}");
        var after = new CatalogAfter(_newest, _retired.RemoveRange(back).AddRange(gone.Select(id => KeyValuePair.Create(id, retirement))), _outdated);
        var problems = new List<FileProblem>();
        foreach (var file in UseOrder.Of(given, f => f.Id, f => f.Uses))
        {
            if (await Read(command, file, after, now) is { Length: > 0 } found) problems.AddRange(found);
        }

        foreach (var twice in given.Where(f => f.Id is not null).GroupBy(f => f.Id, StringComparer.Ordinal).Where(g => g.Count() > 1))
            problems.Add(new(twice.Last().File.Path, 1, 1, $"Duplicate runbook_id {twice.Key}: it is also used in {twice.First().File.Path}."));
        if (problems.Count > 0) return new([.. problems.OrderBy(p => p.Path, StringComparer.Ordinal).Take(FileProblem.Most)], null);

        AuditEntry Entry(string action, string thing, string? detail) => new(now, subject, Tenant, action, thing, "ok", null, null, detail);
        var audit = after.Stored.Select(d => Entry("runbook.put", $"{d.RunbookId}@{d.Version}", $"{d.Digest} {d.Origin}"))
            .Concat(gone.Select(id => Entry("runbook.retire", id, retirement.Reason)))
            .Concat(back.Select(id => Entry("runbook.restore", id, $"its file was restored in commit {command.Commit[..RunbookOrigin.ShortHash]}")));
        if (after.Stored.Count + gone.Length + back.Length == 0) return new([], null);
        switch (await store.Take(Tenant, after.Stored, gone, retirement, back, [.. audit]))
        {
            case AppendOutcome.Committed:
                (_newest, _retired, _outdated) = (after.Newest, after.Retired, after.Outdated);
                return new([], null) { Stored = [.. after.Stored.Select(d => d.RunbookId)], Retired = gone };
            case AppendOutcome.Conflict:
                DeactivateOnIdle();
                return new([], Refusal.Of(ApiError.VersionConflict, "Someone else saved one of the runbooks at the same time."));
            default:
                return new([], Refusal.Of(ApiError.Unavailable, "Could not save the runbooks to the database. Nothing was changed."));
        }
    }

    /// <summary>Returns a refusal if the runbook is synced from a repository and so cannot be edited directly; otherwise null.</summary>
    private Refusal? Follows(RunbookDocument? current) =>
        current?.Origin is { } origin && sources?.Of(Tenant).ContainsKey(origin.Source) == true
            ? Refusal.Of(
                ApiError.RunbookFollowsSource,
                $"{current.RunbookId} is synced from {origin.Path} in repository {origin.Source}. Edit it there and commit the change.")
            : null;

    /// <summary>
    /// Loads a file against the pending catalog and adds it if it has changed. Returns the file's problems, or an empty array if it is
    /// valid.
    /// </summary>
    private async Task<FileProblem[]> Read(TakeRunbooks command, CommitFile named, CatalogAfter after, DateTimeOffset now)
    {
        if (named.IsStored) return [];
        var file = named.File;
        FileProblem Whole(string message) => new(file.Path, 1, 1, message);
        var loaded = RunbookLoader.Load(file.Text, RunbookLoader.FormatOf(file.ContentType), after.Usable);
        if (loaded.Runbook is not { } runbook) return [.. loaded.Problems.Select(p => FileProblem.Of(file.Path, p))];
        if (format is not null && loaded.Newest.Level > format.Level) return [Whole(CatalogEntry.TooNew(loaded.Newest, format.Level).Detail)];
        (runbook, var lacking) = await WithFolders(runbook, file.Folders);
        if (lacking is not null) return [Whole(lacking.Detail)];
        var current = Newest(runbook.RunbookId);
        if (current?.Origin is { } other && other.Source != command.Source && Follows(current) is not null)
            return [Whole($"{runbook.RunbookId} is already synced from {other.Path} in repository {other.Source}.")];
        var digest = RunbookCanonical.Digest(runbook);
        var isSame = current?.Digest == digest && current.Origin is { } own && own.Source == command.Source && own.Path == file.Path;
        if (isSame && IsAsSigned(current!, command)) return [];
        after.Add(new(
            new(
                runbook.RunbookId, (current?.Version ?? 0) + 1, digest, file.Text, file.ContentType, RunbookCanonical.ToJson(runbook), now,
                SourceNews.Subject(command.Source))
            {
                Origin = new(command.Source, command.Commit, file.Path) { Signed = command.Signed, SignersDigest = command.SignersDigest },
            },
            runbook));
        return [];
    }

    /// <summary>
    /// Returns whether the stored version already records the commit's signature status. When a source's signers change, an unchanged
    /// runbook is stored again to record that the new signers signed its commit.
    /// </summary>
    private static bool IsAsSigned(RunbookDocument document, TakeRunbooks command) =>
        !command.Signed || (document.Origin!.Signed && document.Origin.SignersDigest == command.SignersDigest);

    /// <summary>Returns the origin for a new plan. A signature counts only while the source has the signers that it was verified against.</summary>
    private RunbookOrigin? GetPlanOrigin(RunbookDocument document)
    {
        if (document.Origin is not { Signed: true } origin) return document.Origin;
        var current = sources?.Of(Tenant).GetValueOrDefault(origin.Source)?.ComputeSignersDigest();
        return origin with { Signed = current is not null && current == origin.SignersDigest, SignersDigest = null };
    }

    /// <summary>A runbook file in a commit, with its runbook ID and the IDs of the runbooks that it uses.</summary>
    /// <param name="IsStored">Whether the file is unchanged and can be skipped, which avoids parsing every file of a large repository.</param>
    private sealed record CommitFile(RepositoryRunbook File, string? Id, IReadOnlyList<string> Uses, bool IsStored)
    {
        public static CommitFile Of(RepositoryRunbook file, CatalogEntry? stored)
        {
            var isSame = stored is not null
                && file.Folders.Values.All(digest => stored.Document.CanonicalJson.Contains(digest, StringComparison.Ordinal));
            // A runbook that uses other runbooks is always reloaded, because those may have changed.
            if (isSame && stored!.Runbook.Uses.IsEmpty) return new(file, stored.Document.RunbookId, [], IsStored: true);
            var format = RunbookLoader.FormatOf(file.ContentType);
            return new(file, RunbookLoader.IdOf(file.Text, format), RunbookLoader.UsesOf(file.Text, format), IsStored: false);
        }
    }
}
