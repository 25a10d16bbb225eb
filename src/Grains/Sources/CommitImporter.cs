using Cavra.Actors.Application.Approvals;
using Cavra.Actors.Application.Hosts;
using Cavra.Actors.Application.Policy;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Application.Runbooks;
using Cavra.Actors.Application.Sources;
using Cavra.Actors.Domain.Sources;
using Cavra.Actors.Identity;
using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sources;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Grains.Sources;

/// <summary>The result of importing a repository commit.</summary>
/// <param name="Runbooks">The result of importing the commit's runbooks.</param>
/// <param name="HostCount">The number of hosts in the commit's inventory.</param>
/// <param name="ProposalId">
/// The ID of the open proposal for the commit's policy, or null if that policy is already active or the commit has none.
/// </param>
public sealed record CommitImportResult(TakenRunbooks Runbooks, int HostCount = 0, string? ProposalId = null);

/// <summary>
/// Imports a commit's runbooks, inventory and policy. Everything is validated before anything is stored. Each part is stored atomically,
/// and the next sync imports any part that a crash left out.
/// </summary>
public sealed class CommitImporter(
    IGrainFactory grains, FolderArchiveService folders, HostEditor hosts, PolicyDataProvider policy, PolicyProposer proposer,
    FolderIndexLoader scripts, StandingGrantReviewer grants)
{
    private const int MaxWarnings = 50;

    /// <summary>Imports a commit, or returns its validation problems.</summary>
    /// <exception cref="SourceException">A file quota or the proposal limit was reached, or the hosts could not be imported.</exception>
    public async Task<CommitImportResult> ImportCommitAsync(RunbookSource source, CommitContent content, CancellationToken cancellationToken)
    {
        var author = new ChangeAuthor(new Actor { Subject = SourceSyncUpdate.GetSourceSubject(source.Name), Tenant = source.Tenant }, TraceId: null);
        var (proposed, problems) = ReadPolicy(source, content);
        var inventory = content.Inventory;
        if (inventory is not null)
        {
            var plan = await hosts.ImportHostsAsync(inventory, CreateHostImportOptions(source), isDryRun: true, author);
            problems = [.. problems, .. plan.Problems.Select(p => new FileProblem(source.Inventory!, 1, 1, p))];
        }

        problems = [.. content.Problems, .. problems];
        if (!problems.IsEmpty) return new(new(problems, null));
        if (await folders.SaveCommitArchivesAsync(source.Tenant, content, cancellationToken) is { } refusal)
            throw new SourceException(refusal.Code, refusal.Detail, content.Commit);
        var command = new TakeRunbooks(source.Name, content.Commit.Id, content.Files)
        {
            Signed = source.Signers is not null,
            SignersDigest = source.ComputeSignersDigest(),
            UnreadPaths = [.. content.UnreadPaths],
            Folder = source.Path,
            GrantedDigests = await grants.ListDigestsAsync(source.Tenant, runbookId: null, cancellationToken),
        };
        var result = await grains.GetGrain<IRunbookCatalog>(source.Tenant.Value).ImportCommitAsync(command);
        if (result.Refusal is not null || !result.Problems.IsEmpty) return new(result);
        var hostCount = 0;
        if (inventory is not null)
        {
            var plan = await hosts.ImportHostsAsync(inventory, CreateHostImportOptions(source), isDryRun: false, author);
            if (plan.Problems is [var problem, ..])
                throw new SourceException(ApiError.HostsNotImported, $"The runbooks were synced, but the hosts were not: {problem}", content.Commit);
            hostCount = plan.Added.Length + plan.Changed.Length + plan.UnchangedCount;
        }

        if (proposed is null || proposed.Revision == policy.GetForTenant(source.Tenant).Revision) return new(result, hostCount);
        var reason = $"Commit {content.Commit.Id[..RunbookOrigin.ShortHashLength]} by {content.Commit.Author}: {content.Commit.Subject}";
        var outcome = await proposer.ProposeAsync(author, proposed, reason, skipIfDeclined: true, cancellationToken);
        var proposal = outcome.Item
            ?? throw new SourceException(
                ApiError.TooManyProposals,
                $"The runbooks were synced, but the policy was not: {PolicyProposal.MaxOpenPerTenant} policy proposals are already waiting for admin review.",
                content.Commit);
        return new(result, hostCount, proposal.State == ProposalState.Open ? proposal.ProposalId : null);
    }

    /// <summary>Describes a commit's skipped hosts and its restricted or changed scripts. Returns a default array if there are none.</summary>
    public async Task<ImmutableArray<string>> ListWarningsAsync(
        RunbookSource source, CommitContent content, TakenRunbooks taken, CancellationToken cancellationToken)
    {
        var paths = content.Files.Where(file => !file.Folders.IsEmpty).Select(file => file.Path).ToHashSet(StringComparer.Ordinal);
        var catalog = grains.GetGrain<IRunbookCatalog>(source.Tenant.Value);
        var warnings = (content.Inventory?.SkipMessages ?? []).Select(message => $"{source.Inventory}: {message}").Concat(taken.ShellWarnings).ToList();
        foreach (var runbook in paths.Count == 0 ? [] : await catalog.ListRunbooksAsync())
        {
            if (runbook.Origin is not { } origin || origin.Source != source.Name || !paths.Contains(origin.Path)) continue;
            if (warnings.Count >= MaxWarnings || await catalog.GetRunbookAsync(runbook.RunbookId, null) is not { } document) continue;
            var found = await scripts.ListWarningsAsync(source.Tenant, document, cancellationToken);
            warnings.AddRange(found.Select(warning => $"{origin.Path}: {warning}"));
        }

        return warnings.Count == 0 ? default : [.. warnings.Take(MaxWarnings)];
    }

    private (PolicyData? Data, ImmutableArray<FileProblem> Problems) ReadPolicy(RunbookSource source, CommitContent content)
    {
        if (content.Policy is not { } text)
            return (null, []);
        if (policy.FilePath is { } file)
        {
            return (
                null, [new(source.Policy!, 1, 1, $"This instance reads its policy from the file {file}, so it cannot sync one from a repository.")]);
        }
        // Skip validation if the policy is unchanged. The active policy may have conditions that this release rejects, and that must not
        // block the commit's runbooks.
        if (text == policy.GetForTenant(source.Tenant).Text) return (null, []);
        var data = PolicyData.Load(text, out var problems, source.Policy);
        return (data, [.. problems.Select(p => FileProblem.FromRunbookProblem(source.Policy!, p))]);
    }

    private static HostImportOptions CreateHostImportOptions(RunbookSource source) => new(source.Name)
    {
        Environment = source.Environment,
        User = source.User,
        KeyCredential = source.KeyCredential,
        Adopt = source.Adopt,
        CanSkipAllHosts = true,
    };
}
