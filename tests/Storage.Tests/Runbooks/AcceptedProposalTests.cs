using Cavra.Actors.Identity;
using Cavra.Actors.Journal;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Storage.Tests.Runbooks;

/// <summary>Tests that a runbook version and the acceptance of its proposal are stored atomically.</summary>
public sealed class AcceptedProposalTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private static readonly TenantId Tenant = new("demo");
    private static readonly DateTimeOffset Noon = new(2026, 1, 2, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public async Task DeclinedMeanwhile_Add_StoresNothing()
    {
        var proposal = await Proposed("prop-declined");
        var declined = proposal with { State = ProposalState.Declined };
        (await fixture.Storage.RunbookProposals.TrySaveDecisionAsync(declined, Entry("decline"))).ShouldBeTrue();

        (await Add("prop-declined", version: 1)).ShouldBe(AppendOutcome.Conflict);

        (await fixture.Storage.Runbooks.LoadVersionAsync(Tenant, "prop-declined", null)).ShouldBeNull();
        (await State("prop-declined")).ShouldBe(ProposalState.Declined);
    }

    [Fact]
    public async Task AnotherVersionMeanwhile_Add_LeavesTheProposalOpen()
    {
        await Proposed("prop-late");
        (await Add(null, version: 1)).ShouldBe(AppendOutcome.Committed);

        (await Add("prop-late", version: 1, runbook: "free")).ShouldBe(AppendOutcome.Conflict);
        (await State("prop-late")).ShouldBe(ProposalState.Open);

        (await Add("prop-late", version: 2, runbook: "free")).ShouldBe(AppendOutcome.Committed);
        (await State("prop-late")).ShouldBe(ProposalState.Accepted);
    }

    private async Task<RunbookProposal> Proposed(string id)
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
        (await fixture.Storage.RunbookProposals.TryAddAsync(proposal, Entry("propose"))).ShouldBeTrue();
        return proposal;
    }

    private async Task<ProposalState> State(string id) => (await fixture.Storage.RunbookProposals.FindAsync(Tenant, id, default))!.State;

    private ValueTask<AppendOutcome> Add(string? proposal, int version, string? runbook = null) => fixture.Storage.Runbooks.AddVersionAsync(
        Tenant,
        new(runbook ?? proposal ?? "free", version, "digest", "text", "application/yaml", "{}", Noon, "ada"),
        Entry("runbook.put"),
        proposal is null ? null : new(proposal, null));

    private static AuditEntry Entry(string action) => new(Noon, "ada", Tenant, action, "rb", "ok", null, null);
}
