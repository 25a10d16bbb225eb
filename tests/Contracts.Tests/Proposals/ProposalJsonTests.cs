using Cavra.Actors.Policy;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Proposals;

/// <summary>The fields of a proposal are split between two records. Its JSON must keep the released names and order.</summary>
public sealed class ProposalJsonTests
{
    [Fact]
    public void RunbookProposal_RoundTrip_KeepsFieldsAndOrder() => AssertRoundTrip<RunbookProposal>("""
        {"proposal_id":"a","runbook_id":"b","source":"c","reason":"d","proposed_by":"e","proposed_at":"2026-01-31T12:00:00.000Z",
        "state":"declined","decided_by":"f","decided_at":"2026-01-31T13:00:00.000Z","notes":"g"}
        """);

    [Fact]
    public void PolicyProposal_RoundTrip_KeepsFieldsAndOrder() => AssertRoundTrip<PolicyProposal>("""
        {"proposal_id":"a","reason":"b","proposed_by":"c","proposed_for":"d","source_editors":["e"],"proposed_at":"2026-01-31T12:00:00.000Z",
        "revision":"f","replaces":"g","state":"accepted","decided_by":"h","decided_at":"2026-01-31T13:00:00.000Z","notes":"i","data":"j","former":"k"}
        """);

    private static void AssertRoundTrip<T>(string json) =>
        JsonSerializer.Serialize(JsonSerializer.Deserialize<T>(json, WireJson.Options), WireJson.Options).ShouldBe(json.ReplaceLineEndings(""));
}
