using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Storage.Tests.Runbooks;

/// <summary>Tests that a runbook version and the acceptance of its proposal are stored atomically.</summary>
public sealed class ProposalAcceptanceStorageTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private static readonly TenantId Tenant = new("demo");
    private static readonly DateTimeOffset Noon = new(2026, 1, 2, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public async Task AddVersion_ProposalAlreadyDeclined_StoresNothing()
    {
        var proposal = await AddProposalAsync("prop-declined");
        var declined = proposal with { State = ProposalState.Declined };
        (await fixture.Storage.RunbookProposals.TrySaveDecisionAsync(declined, CreateAuditEntry("decline"))).ShouldBeTrue();

        (await AddRunbookVersionAsync("prop-declined", version: 1)).ShouldBe(AppendOutcome.Conflict);

        (await fixture.Storage.Runbooks.LoadVersionAsync(Tenant, "prop-declined", null)).ShouldBeNull();
        (await GetProposalStateAsync("prop-declined")).ShouldBe(ProposalState.Declined);
    }

    [Fact]
    public async Task AddVersion_VersionConflict_LeavesProposalOpen()
    {
        await AddProposalAsync("prop-late");
        (await AddRunbookVersionAsync(null, version: 1)).ShouldBe(AppendOutcome.Committed);

        (await AddRunbookVersionAsync("prop-late", version: 1, runbook: "free")).ShouldBe(AppendOutcome.Conflict);
        (await GetProposalStateAsync("prop-late")).ShouldBe(ProposalState.Open);

        (await AddRunbookVersionAsync("prop-late", version: 2, runbook: "free")).ShouldBe(AppendOutcome.Committed);
        (await GetProposalStateAsync("prop-late")).ShouldBe(ProposalState.Accepted);
    }

    private async Task<RunbookProposal> AddProposalAsync(string id)
    {
        var proposal = new RunbookProposal
        {
            ProposalId = id,
            RunbookId = id,
            Source = "text",
            Reason = "why",
            ProposedBy = "otto",
            ProposedAt = Noon,
        };
        (await fixture.Storage.RunbookProposals.TryAddAsync(proposal, CreateAuditEntry("propose"))).ShouldBeTrue();
        return proposal;
    }

    private async Task<ProposalState> GetProposalStateAsync(string id) =>
        (await fixture.Storage.RunbookProposals.FindAsync(Tenant, id, default))!.State;

    private ValueTask<AppendOutcome> AddRunbookVersionAsync(string? proposal, int version, string? runbook = null) =>
        fixture.Storage.Runbooks.AddVersionAsync(
        Tenant,
        new(runbook ?? proposal ?? "free", version, "digest", "text", "application/yaml", "{}", Noon, "ada"),
        CreateAuditEntry("runbook.put"),
        proposal is null ? null : new(proposal, null));

    private static AuditEntry CreateAuditEntry(string action) => new(Noon, "ada", Tenant, action, "rb", "ok", null, null);
}
