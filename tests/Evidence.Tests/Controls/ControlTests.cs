using Cavra.Actors.Evidence.Controls;
using Cavra.Actors.Evidence.Verification;
using Cavra.Actors.Journal;

namespace Cavra.Actors.Evidence.Tests.Controls;

/// <summary>Tests the audit controls, which answer an auditor's questions from an archive alone.</summary>
public sealed class ControlTests : IDisposable
{
    private const string Sent = """{"verdict":"allow","digest":"d","assignment_id":"a-1","approvals":["ap-1"]}""";

    private readonly Given _given = new();

    public void Dispose() => _given.Dispose();

    [Fact]
    public async Task TwoPeople_AnotherPersonAgreed_Holds_WithTheVoteAsProof()
    {
        var run = Run(7, Vote("anna"), ("policy.decided", 1, Sent));

        var control = await Ask("two-people", run);

        var answer = control.Findings.ShouldHaveSingleItem();
        answer.Result.ShouldBe(ControlResult.Held);
        answer.Proofs.ShouldHaveSingleItem().Hash.ShouldBe(Convert.ToHexStringLower(run[1].Hash.AsSpan()));
    }

    [Theory]
    [InlineData("bg-1", "admin", "under break-glass bg-1, in place of 2 of approver")]
    [InlineData(null, "on-call(payments)", "on call for payments")]
    public async Task TwoPeople_AnotherRightThanTheUsualOne_IsNamed(string? glass, string held, string said)
    {
        var quorum = glass is null ? "1 of on-call(payments)" : "2 of approver";
        var vote = $$"""{"approval_id":"ap-1","by":"ada","approved":true,"quorum":"{{quorum}}","held":["{{held}}"],"break_glass":{{Json(glass)}}}""";

        var answer = (await Ask("two-people", Run(7, ("approval.vote", 1, vote), ("policy.decided", 1, Sent)))).Findings.ShouldHaveSingleItem();

        (answer.Reason, answer.Proofs.Single().Summary).ShouldBe(($"approved by ada {said}", $"ada agreed {said}"));
    }

    [Fact]
    public async Task TwoPeople_ChangeThatSomebodyMadeAlone_IsCalledAnEmergency()
    {
        var created = Created.Replace("{", """{"break_glass":"em-7",""", StringComparison.Ordinal);

        var answer = (await Ask("two-people", Given.Run(7, ("session.created", null, created), ("policy.decided", 1, Sent), End))).Findings.ShouldHaveSingleItem();

        answer.Reason.ShouldBe("no second person approved step 1; approval bypassed: emergency change em-7");
    }

    [Theory]
    [InlineData("otto", null)]
    [InlineData("bot", "otto")]
    public async Task TwoPeople_OnlyTheRequestersOwnVote_IsAnException(string by, string? owner) =>
        (await Ask("two-people", Run(7, Vote(by, owner), ("policy.decided", 1, Sent)))).Findings.ShouldHaveSingleItem().Result.ShouldBe(ControlResult.Exception);

    [Theory]
    [InlineData("auto.confidence", 1)]
    [InlineData("auto.reads", 0)]
    [InlineData("preview.reviewed", 1)]
    public async Task TwoPeople_OnlyRulesAgreed_IsAnException_UnlessTheStepOnlyReads(string rule, int exceptions)
    {
        var sent = Sent.Replace("{", $$$"""{"rules":[{"id":"{{{rule}}}","reason":"r"}],""", StringComparison.Ordinal);

        var control = await Ask("two-people", Run(7, ("policy.decided", 1, sent)));

        control.Findings.Count(a => a.Result == ControlResult.Exception).ShouldBe(exceptions);
        control.Findings.Count.ShouldBe(exceptions);
    }

    [Fact]
    public async Task TwoPeople_AWayBack_IsCoveredByTheApprovalOfItsStep()
    {
        var back = Sent.Replace("\"approvals\":[\"ap-1\"]", "\"is_rollback\":true", StringComparison.Ordinal);

        (await Ask("two-people", Run(7, Vote("anna"), ("policy.decided", 1, Sent), ("policy.decided", 1, back)))).IsSatisfied.ShouldBeTrue();
    }

    [Fact]
    public async Task Environment_OtherRunsAreLeftOut()
    {
        var control = await Ask("two-people", "dev", null, Run(7, ("policy.decided", 1, Sent)));

        (control.SessionCount, control.Findings.Count).ShouldBe((0, 0));
    }

    [Fact]
    public async Task SelfApproval_IsNamed()
    {
        var control = await Ask("no-self-approval", Run(7, Vote("anna")), Run(8, Vote("bot", "otto")));

        control.Findings.Select(a => (a.SessionId, a.Result)).ShouldBe([(7, ControlResult.Held), (8, ControlResult.Exception)]);
    }

    [Theory]
    [InlineData("""{"runbooks":["rb-disk-*"],"environments":["prod"]}""", ControlResult.Held)]
    [InlineData("""{"runbooks":[],"environments":["dev"]}""", ControlResult.Exception)]
    [InlineData("""{"runbooks":["rb-web"],"environments":[]}""", ControlResult.Exception)]
    [InlineData("null", ControlResult.Unknown)]
    public async Task Agent_IsHeldToWhatItsAccountWasLimitedTo(string limits, ControlResult expected)
    {
        var created = Created.Replace("\"facts\":null", $$"""
            "origin":{"source":"agent","name":"account:triage"},"facts":{"limits":{{limits}}}
            """, StringComparison.Ordinal);

        (await Ask("agents", Given.Run(7, ("session.created", null, created), End), Run(8))).Findings.ShouldHaveSingleItem().Result.ShouldBe(expected);
    }

    [Theory]
    [InlineData("audrey", "2026-03-01T09:00:00Z", ControlResult.Held)]
    [InlineData("audrey", "2026-03-03T09:00:00Z", ControlResult.Exception)]
    [InlineData("admin2", "2026-03-01T09:00:00Z", ControlResult.Exception)]
    [InlineData(null, null, ControlResult.Exception)]
    public async Task Emergency_WantsAReviewInTimeBySomebodyElse(string? by, string? at, ControlResult expected)
    {
        var item = $$"""
            [{"break_glass_id":"bg-1","tenant_id":"demo","state":"expired","ticket_id":"INC-1","reason":"r","hours":1,"requested_by":"admin",
              "requested_at":"2026-03-01T03:00:00Z","confirmed_by":"admin2","confirmed_at":"2026-03-01T03:01:00Z","expires_at":"2026-03-01T04:00:00Z",
              "review_due_at":"2026-03-02T03:01:00Z","reviewed_by":{{Json(by)}},"reviewed_at":{{Json(at)}}}]
            """;

        (await Ask("emergencies", null, item, Run(7))).Findings.ShouldHaveSingleItem().Result.ShouldBe(expected);
    }

    [Fact]
    public async Task Emergency_ThatARunUsedAndNoListHas_IsUnknown()
    {
        const string Vote = """{"approval_id":"ap-1","by":"admin","approved":true,"break_glass":"bg-9"}""";

        (await Ask("emergencies", Run(7, ("approval.vote", 1, Vote)))).Findings.ShouldHaveSingleItem().Result.ShouldBe(ControlResult.Unknown);
    }

    [Theory]
    [InlineData("adam", ControlResult.Held)]
    [InlineData("ada", ControlResult.Exception)]
    public async Task PolicyChange_NeedsASecondPerson(string by, ControlResult expected)
    {
        var change = $$"""
            [{"proposal_id":"pol-1","reason":"r","proposed_by":"account:ci","proposed_for":"ada","proposed_at":"2026-02-20T09:00:00Z","state":"accepted",
              "revision":"0123456789abcdef","replaces":"fedcba9876543210","decided_by":"{{by}}","decided_at":"{{Given.T0.AddDays(-1):O}}"}]
            """;

        var answer = (await Ask("policy-changes", null, null, change, Run(7))).Findings.ShouldHaveSingleItem();

        (answer.Result, answer.Proofs.Single().Summary).ShouldBe((expected, "fedcba987654 -> 0123456789ab"));
        (await Ask("policy-changes", Run(7))).Findings.ShouldHaveSingleItem().Result.ShouldBe(ControlResult.Unknown, "an archive without the member");
    }

    [Theory]
    [InlineData("""["ada","ci"]""", ControlResult.Exception)]
    [InlineData("""["adam"]""", ControlResult.Held)]
    [InlineData("[]", ControlResult.Unknown)]
    [InlineData("null", ControlResult.Unknown)]
    public async Task PolicyChange_FromASource_NeedsAnAdminWhoDidNotEditTheSource(string editors, ControlResult expected)
    {
        var change = $$"""
            [{"proposal_id":"pol-1","reason":"r","proposed_by":"source:ops","proposed_for":"source:ops","source_editors":{{editors}},
              "proposed_at":"2026-02-20T09:00:00Z","state":"accepted","revision":"0123456789abcdef","replaces":"fedcba9876543210",
              "decided_by":"ada","decided_at":"{{Given.T0.AddDays(-1):O}}"}]
            """;

        (await Ask("policy-changes", null, null, change, Run(7))).Findings.ShouldHaveSingleItem().Result.ShouldBe(expected);
    }

    [Fact]
    public async Task PolicyChange_AskedOfASingleBundle_DoesNotHold()
    {
        var control = AuditControl.Factories.Select(make => make(null)).Single(c => c.Name == "policy-changes");

        control.CompleteEvaluation(_given.Verify(await _given.Bundle()));

        control.IsSatisfied.ShouldBeFalse();
    }

    [Theory]
    [InlineData("two-people")]
    [InlineData("no-self-approval")]
    [InlineData("agents")]
    [InlineData("emergencies")]
    public async Task RunWhoseBundleIsStoredElsewhere_IsReportedAsUnread(string name)
    {
        var control = AuditControl.Factories.Select(make => make(null)).Single(c => c.Name == name);
        var result = _given.Verify(await _given.Archive(7));

        control.CompleteEvaluation(result with { Archive = result.Archive! with { Runs = [.. result.Archive.Runs, new(8, "cold/8.zip")] } });

        control.IsSatisfied.ShouldBeFalse();
        control.UnreadEvidence.ShouldHaveSingleItem().ShouldContain("cold/8.zip");
    }

    [Fact]
    public async Task Emergency_ClosedAsUnusedButUsedByARun_IsAnException()
    {
        const string Item = """
            [{"break_glass_id":"em-7","tenant_id":"demo","state":"reviewed","ticket_id":"INC-1","reason":"r","hours":1,"requested_by":"otto",
              "requested_at":"2026-03-01T03:00:00Z","expires_at":"2026-03-01T04:00:00Z","review_due_at":"2026-03-02T03:01:00Z","reviewed_by":"system"}]
            """;
        var run = Given.Run(7, ("session.created", null, Created.Replace("{", """{"break_glass":"em-7",""", StringComparison.Ordinal)), End);

        (await Ask("emergencies", null, Item, run)).Findings.ShouldHaveSingleItem().Result.ShouldBe(ControlResult.Exception);
    }

    [Fact]
    public async Task SelfApproval_BySeveralVoters_NamesAllOfThem() =>
        (await Ask("no-self-approval", Run(7, Vote("bot", "otto"), Vote("otto")))).Findings.ShouldHaveSingleItem().Reason.ShouldStartWith("approved by bot, otto ");

    private const string Created =
        """{"ticket_id":"INC-1","requested_by":"otto","runbook_id":"rb-disk-pressure","environment":"prod","facts":null}""";

    private static (string Type, int? Step, string Payload) End => ("session.completed", null, "{}");

    private static (string Type, int? Step, string Payload) Vote(string by, string? owner = null) =>
        ("approval.vote", 1, $$"""{"approval_id":"ap-1","by":"{{by}}","role":"approver","approved":true,"owner":{{Json(owner)}}}""");

    private static string Json(string? text) => System.Text.Json.JsonSerializer.Serialize(text);

    private static ImmutableArray<StoredEvent> Run(long session, params (string Type, int? Step, string Payload)[] events) =>
        Given.Run(session, [("session.created", null, Created), .. events, End]);

    private Task<AuditControl> Ask(string name, params ImmutableArray<StoredEvent>[] runs) => Ask(name, null, null, runs);

    private Task<AuditControl> Ask(string name, string? environment, string? breakGlasses, params ImmutableArray<StoredEvent>[] runs) =>
        Ask(name, environment, breakGlasses, null, runs);

    private async Task<AuditControl> Ask(
        string name, string? environment, string? breakGlasses, string? policyChanges, params ImmutableArray<StoredEvent>[] runs)
    {
        var control = AuditControl.Factories.Select(make => make(environment)).Single(c => c.Name == name);
        using var archive = new MemoryStream(await _given.Archive(runs, breakGlasses ?? "[]", policyChanges));
        var result = EvidenceVerifier.Verify(archive, [_given.Key.PublicKey], [], new(control.ProcessSession));
        result.Verdict.ShouldBe(EvidenceVerdict.Intact, string.Join('\n', result.Findings));
        control.CompleteEvaluation(result);
        return control;
    }
}
