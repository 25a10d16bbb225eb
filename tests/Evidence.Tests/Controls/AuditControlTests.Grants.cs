using Cavra.Actors.Evidence.Controls;

namespace Cavra.Actors.Evidence.Tests.Controls;

public sealed partial class AuditControlTests
{
    private const string GroupRun = """
        {"ticket_id":"INC-1","requested_by":"otto","runbook_id":"rb-a","runbook_digest":"v1","environment":"prod","facts":{"groups":["sre"]}}
        """;

    private const string GrantApproval = """
        {"approval_id":"ap-1","grant":{"grant_id":"grant-3-1","session_id":3,"granted_at":"2000-01-01T00:00:00Z","expires_at":"2999-01-01T00:00:00Z",
        "votes":[{"by":"anna","role":"approver","approved":true,"notes":null,"at":"2000-01-01T00:00:00Z"}],
        "scope":{"kind":"runs","holder":"group:sre","environment":"prod","targets":[],"policy_revision":"p",
        "runs":{"runbook_id":"rb-a","runbook_digest":"v1","environment_profile":"prod-standard","variants":[],"quorum":"1 of approver",
        "rule_ids":[],"max_runs":3,"per_seconds":3600,"seconds":60,"requested_by":"rita"}}}}
        """;

    [Theory]
    [InlineData("anna", "anna", ControlResult.Held)]
    [InlineData("anna", "rita", ControlResult.Exception)]
    [InlineData("anna", "otto", ControlResult.Exception)]
    [InlineData("2999", "2001", ControlResult.Exception)]
    [InlineData("group:sre", "group:dba", ControlResult.Exception)]
    [InlineData("v1", "v2", ControlResult.Exception)]
    [InlineData("\"prod\"", "\"staging\"", ControlResult.Exception)]
    public async Task RunUnderGrant_HoldsOnlyIfTheGrantCoversIt(string original, string replacement, ControlResult expected)
    {
        var approval = GrantApproval.ReplaceLineEndings("").Replace(original, replacement, StringComparison.Ordinal);
        var granted = EvidenceFixture.CreateEventChain(
            7, ("session.created", null, GroupRun), ("approval.resolved", 1, approval), ("policy.decided", 1, AllowDecision), CompletedEvent);
        var voted = CreateCompletedSession(8, CreateVoteEvent("anna"), ("policy.decided", 1, AllowDecision));

        (await EvaluateControlAsync("pre-approved", granted, voted)).Findings.ShouldHaveSingleItem().Result.ShouldBe(expected);
        (await EvaluateControlAsync("two-people", granted, voted)).Findings.Select(finding => (finding.GrantId, finding.Result))
            .ShouldBe([("grant-3-1", expected), (null, ControlResult.Held)]);
    }

    [Theory]
    [InlineData(2000, 2999, ControlResult.Held)]
    [InlineData(2000, 2001, ControlResult.Exception)]
    [InlineData(2998, 2999, ControlResult.Exception)]
    public async Task PreApproved_RunWithWindow_HoldsOnlyIfItStartedInside(int from, int until, ControlResult expected)
    {
        var origin = $$$"""
            "origin":{"window":{"start_at":"{{{from}}}-01-01T00:00:00Z","start_by":"{{{until}}}-01-01T00:00:00Z"}},
            """;
        var events = EvidenceFixture.CreateEventChain(
            7, ("session.created", null, CreatedPayload.Insert(1, origin)), ("policy.decided", 1, AllowDecision), CompletedEvent);

        (await EvaluateControlAsync("pre-approved", events)).Findings.ShouldHaveSingleItem().Result.ShouldBe(expected);
    }
}
