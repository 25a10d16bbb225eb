using Cavra.Actors.Evidence.Controls;
using Cavra.Actors.Evidence.Verification;
using Cavra.Actors.Journal;

namespace Cavra.Actors.Evidence.Tests.Controls;

/// <summary>Tests the audit controls, which answer an auditor's questions from an archive alone.</summary>
public sealed partial class AuditControlTests : IDisposable
{
    private const string AllowDecision = """{"verdict":"allow","digest":"d","assignment_id":"a-1","approvals":["ap-1"]}""";

    private readonly EvidenceFixture _given = new();

    public void Dispose() => _given.Dispose();

    [Fact]
    public async Task TwoPeople_ApprovedByAnotherPerson_HoldsWithVoteAsProof()
    {
        var events = CreateCompletedSession(7, CreateVoteEvent("anna"), ("policy.decided", 1, AllowDecision));

        var control = await EvaluateControlAsync("two-people", events);

        var finding = control.Findings.ShouldHaveSingleItem();
        finding.Result.ShouldBe(ControlResult.Held);
        finding.Proofs.ShouldHaveSingleItem().Hash.ShouldBe(Convert.ToHexStringLower(events[1].Hash.AsSpan()));
    }

    [Theory]
    [InlineData("bg-1", "admin", "using break-glass access bg-1 (normally requires 2 of approver)")]
    [InlineData(null, "on-call(payments)", "on call for payments")]
    public async Task TwoPeople_BreakGlassOrOnCallApproval_NamesAuthority(string? breakGlassId, string heldRole, string expected)
    {
        var quorum = breakGlassId is null ? "1 of on-call(payments)" : "2 of approver";
        var vote = $$"""{"approval_id":"ap-1","by":"ada","approved":true,"quorum":"{{quorum}}","held":["{{heldRole}}"],"break_glass":{{ToJson(breakGlassId)}}}""";

        var finding = (await EvaluateControlAsync("two-people", CreateCompletedSession(7, ("approval.vote", 1, vote), ("policy.decided", 1, AllowDecision)))).Findings.ShouldHaveSingleItem();

        (finding.Reason, finding.Proofs.Single().Summary).ShouldBe(($"approved by ada {expected}", $"ada agreed {expected}"));
    }

    [Fact]
    public async Task TwoPeople_SoloEmergencyChange_ReportsBypassedApproval()
    {
        var created = CreatedPayload.Replace("{", """{"break_glass":"em-7",""", StringComparison.Ordinal);

        var finding = (await EvaluateControlAsync("two-people", EvidenceFixture.CreateEventChain(7, ("session.created", null, created), ("policy.decided", 1, AllowDecision), CompletedEvent))).Findings.ShouldHaveSingleItem();

        finding.Reason.ShouldMention("no second person ... step 1 ... em-7");
    }

    [Theory]
    [InlineData("otto", null)]
    [InlineData("bot", "otto")]
    public async Task TwoPeople_OnlyRequesterVoted_IsException(string voter, string? owner) =>
        (await EvaluateControlAsync("two-people", CreateCompletedSession(7, CreateVoteEvent(voter, owner), ("policy.decided", 1, AllowDecision)))).Findings.ShouldHaveSingleItem().Result.ShouldBe(ControlResult.Exception);

    [Theory]
    [InlineData("auto.confidence", 1)]
    [InlineData("auto.reads", 0)]
    [InlineData("preview.reviewed", 1)]
    [InlineData("preview.rows", 0)]
    public async Task TwoPeople_AutoApproved_IsExceptionUnlessReadOnly(string rule, int exceptions)
    {
        var decision = AllowDecision.Replace("{", $$$"""{"rules":[{"id":"{{{rule}}}","reason":"r"}],""", StringComparison.Ordinal);

        var control = await EvaluateControlAsync("two-people", CreateCompletedSession(7, ("policy.decided", 1, decision)));

        control.Findings.Count(a => a.Result == ControlResult.Exception).ShouldBe(exceptions);
        control.Findings.Count.ShouldBe(exceptions);
    }

    [Fact]
    public async Task TwoPeople_Rollback_IsCoveredByStepApproval()
    {
        var rollbackDecision = AllowDecision.Replace("\"approvals\":[\"ap-1\"]", "\"is_rollback\":true", StringComparison.Ordinal);

        (await EvaluateControlAsync("two-people", CreateCompletedSession(7, CreateVoteEvent("anna"), ("policy.decided", 1, AllowDecision), ("policy.decided", 1, rollbackDecision)))).IsSatisfied.ShouldBeTrue();
    }

    [Fact]
    public async Task EnvironmentFilter_OtherEnvironment_ExcludesSession()
    {
        var control = await EvaluateControlAsync("two-people", "dev", null, CreateCompletedSession(7, ("policy.decided", 1, AllowDecision)));

        (control.SessionCount, control.Findings.Count).ShouldBe((0, 0));
    }

    [Fact]
    public async Task NoSelfApproval_VoteByRequestersAccount_IsException()
    {
        var control = await EvaluateControlAsync("no-self-approval", CreateCompletedSession(7, CreateVoteEvent("anna")), CreateCompletedSession(8, CreateVoteEvent("bot", "otto")));

        control.Findings.Select(a => (a.SessionId, a.Result)).ShouldBe([(7, ControlResult.Held), (8, ControlResult.Exception)]);
    }

    [Theory]
    [InlineData("""{"runbooks":["rb-disk-*"],"environments":["prod"]}""", ControlResult.Held)]
    [InlineData("""{"runbooks":[],"environments":["dev"]}""", ControlResult.Exception)]
    [InlineData("""{"runbooks":["rb-web"],"environments":[]}""", ControlResult.Exception)]
    [InlineData("null", ControlResult.Unknown)]
    public async Task AiAgents_Session_IsCheckedAgainstAccountLimits(string limits, ControlResult expected)
    {
        var created = CreatedPayload.Replace("\"facts\":null", $$"""
            "origin":{"source":"agent","name":"account:triage"},"facts":{"limits":{{limits}}}
            """, StringComparison.Ordinal);

        (await EvaluateControlAsync("agents", EvidenceFixture.CreateEventChain(7, ("session.created", null, created), CompletedEvent),
            CreateCompletedSession(8))).Findings.ShouldHaveSingleItem().Result.ShouldBe(expected);
    }

    [Theory]
    [InlineData("audrey", "2026-03-01T09:00:00Z", ControlResult.Held)]
    [InlineData("audrey", "2026-03-03T09:00:00Z", ControlResult.Exception)]
    [InlineData("admin2", "2026-03-01T09:00:00Z", ControlResult.Exception)]
    [InlineData(null, null, ControlResult.Exception)]
    public async Task Emergencies_BreakGlass_RequiresTimelyIndependentReview(string? reviewedBy, string? reviewedAt, ControlResult expected)
    {
        var item = $$"""
            [{"break_glass_id":"bg-1","tenant_id":"demo","state":"expired","ticket_id":"INC-1","reason":"r","hours":1,"requested_by":"admin",
              "requested_at":"2026-03-01T03:00:00Z","confirmed_by":"admin2","confirmed_at":"2026-03-01T03:01:00Z","expires_at":"2026-03-01T04:00:00Z",
              "review_due_at":"2026-03-02T03:01:00Z","reviewed_by":{{ToJson(reviewedBy)}},"reviewed_at":{{ToJson(reviewedAt)}}}]
            """;

        (await EvaluateControlAsync("emergencies", null, item, CreateCompletedSession(7))).Findings.ShouldHaveSingleItem().Result.ShouldBe(expected);
    }

    [Fact]
    public async Task Emergencies_UsedBreakGlassNotListed_IsUnknown()
    {
        const string VotePayload = """{"approval_id":"ap-1","by":"admin","approved":true,"break_glass":"bg-9"}""";

        (await EvaluateControlAsync("emergencies", CreateCompletedSession(7, ("approval.vote", 1, VotePayload)))).Findings.ShouldHaveSingleItem().Result.ShouldBe(ControlResult.Unknown);
    }

    [Theory]
    [InlineData("adam", ControlResult.Held)]
    [InlineData("ada", ControlResult.Exception)]
    public async Task PolicyChanges_AcceptedProposal_RequiresSecondPerson(string decidedBy, ControlResult expected)
    {
        var change = $$"""
            [{"proposal_id":"pol-1","reason":"r","proposed_by":"account:ci","proposed_for":"ada","proposed_at":"2026-02-20T09:00:00Z","state":"accepted",
              "revision":"0123456789abcdef","replaces":"fedcba9876543210","decided_by":"{{decidedBy}}","decided_at":"{{EvidenceFixture.T0.AddDays(-1):O}}"}]
            """;

        var finding = (await EvaluateControlAsync("policy-changes", null, null, change, CreateCompletedSession(7))).Findings.ShouldHaveSingleItem();

        (finding.Result, finding.Proofs.Single().Summary).ShouldBe((expected, "fedcba987654 -> 0123456789ab"));
        (await EvaluateControlAsync("policy-changes", CreateCompletedSession(7))).Findings.ShouldHaveSingleItem().Result.ShouldBe(ControlResult.Unknown, "an archive without the member");
    }

    [Theory]
    [InlineData("""["ada","ci"]""", ControlResult.Exception)]
    [InlineData("""["adam"]""", ControlResult.Held)]
    [InlineData("[]", ControlResult.Unknown)]
    [InlineData("null", ControlResult.Unknown)]
    public async Task PolicyChanges_FromRepository_RequiresApproverWhoIsNotEditor(string editors, ControlResult expected)
    {
        var change = $$"""
            [{"proposal_id":"pol-1","reason":"r","proposed_by":"source:ops","proposed_for":"source:ops","source_editors":{{editors}},
              "proposed_at":"2026-02-20T09:00:00Z","state":"accepted","revision":"0123456789abcdef","replaces":"fedcba9876543210",
              "decided_by":"ada","decided_at":"{{EvidenceFixture.T0.AddDays(-1):O}}"}]
            """;

        (await EvaluateControlAsync("policy-changes", null, null, change, CreateCompletedSession(7))).Findings.ShouldHaveSingleItem().Result.ShouldBe(expected);
    }

    [Theory]
    [InlineData("preset: team\\n", ControlResult.Held)]
    [InlineData("preset: team\\nsettings:\\n  unknown_changes: one_approval\\n", ControlResult.Held)]
    [InlineData("preset: team\\nallow: [{programs: [zfs]}]", ControlResult.Exception)]
    public async Task PolicyChanges_InitialChoice_CoversOnlyThePreset(string data, ControlResult expected)
    {
        var change = $$"""
            [{"proposal_id":"pol-1","reason":"r","proposed_by":"ada","proposed_for":"ada","proposed_at":"2026-02-20T09:00:00Z","state":"accepted",
              "revision":"0123456789abcdef","replaces":"fedcba9876543210","preset":"team","is_initial_choice":true,"data":"{{data}}",
              "decided_by":"ada","decided_at":"{{EvidenceFixture.T0.AddDays(-1):O}}"}]
            """;

        var report = await EvaluateControlAsync("policy-changes", null, null, change, CreateCompletedSession(7));

        report.Findings.ShouldHaveSingleItem().Result.ShouldBe(expected);
    }

    [Fact]
    public async Task PolicyChanges_SingleBundle_IsNotSatisfied()
    {
        var control = AuditControl.Factories.Select(factory => factory(null)).Single(c => c.Name == "policy-changes");

        control.CompleteEvaluation(_given.VerifyEvidence(await _given.CreateBundleAsync()));

        control.IsSatisfied.ShouldBeFalse();
    }

    [Theory]
    [InlineData("two-people")]
    [InlineData("no-self-approval")]
    [InlineData("agents")]
    [InlineData("emergencies")]
    public async Task CompleteEvaluation_BundleStoredElsewhere_ReportsUnreadEvidence(string name)
    {
        var control = AuditControl.Factories.Select(factory => factory(null)).Single(c => c.Name == name);
        var result = _given.VerifyEvidence(await _given.CreateArchiveAsync(7));

        control.CompleteEvaluation(result with { Archive = result.Archive! with { Runs = [.. result.Archive.Runs, new(8, "cold/8.zip")] } });

        control.IsSatisfied.ShouldBeFalse();
        control.UnreadEvidence.ShouldHaveSingleItem().ShouldContain("cold/8.zip");
    }

    [Fact]
    public async Task Emergencies_UsedButClosedAsUnused_IsException()
    {
        const string Item = """
            [{"break_glass_id":"em-7","tenant_id":"demo","state":"reviewed","ticket_id":"INC-1","reason":"r","hours":1,"requested_by":"otto",
              "requested_at":"2026-03-01T03:00:00Z","expires_at":"2026-03-01T04:00:00Z","review_due_at":"2026-03-02T03:01:00Z","reviewed_by":"system"}]
            """;
        var events = EvidenceFixture.CreateEventChain(7, ("session.created", null, CreatedPayload.Replace("{", """{"break_glass":"em-7",""", StringComparison.Ordinal)), CompletedEvent);

        (await EvaluateControlAsync("emergencies", null, Item, events)).Findings.ShouldHaveSingleItem().Result.ShouldBe(ControlResult.Exception);
    }

    [Fact]
    public async Task NoSelfApproval_SeveralSelfVotes_NamesAllVoters() =>
        (await EvaluateControlAsync("no-self-approval", CreateCompletedSession(7, CreateVoteEvent("bot", "otto"), CreateVoteEvent("otto")))).Findings.ShouldHaveSingleItem().Reason.ShouldStartWith("approved by bot, otto ");

    private const string CreatedPayload =
        """{"ticket_id":"INC-1","requested_by":"otto","runbook_id":"rb-disk-pressure","environment":"prod","facts":null}""";

    private static (string Type, int? Step, string Payload) CompletedEvent => ("session.completed", null, "{}");

    private static (string Type, int? Step, string Payload) CreateVoteEvent(string voter, string? owner = null) =>
        ("approval.vote", 1, $$"""{"approval_id":"ap-1","by":"{{voter}}","role":"approver","approved":true,"owner":{{ToJson(owner)}}}""");

    private static string ToJson(string? text) => System.Text.Json.JsonSerializer.Serialize(text);

    private static ImmutableArray<StoredEvent> CreateCompletedSession(long session, params (string Type, int? Step, string Payload)[] events) =>
        EvidenceFixture.CreateEventChain(session, [("session.created", null, CreatedPayload), .. events, CompletedEvent]);

    private Task<AuditControl> EvaluateControlAsync(string name, params ImmutableArray<StoredEvent>[] sessions) =>
        EvaluateControlAsync(name, null, null, sessions);

    private Task<AuditControl> EvaluateControlAsync(
        string name, string? environment, string? breakGlasses, params ImmutableArray<StoredEvent>[] sessions) =>
        EvaluateControlAsync(name, environment, breakGlasses, null, sessions);

    private async Task<AuditControl> EvaluateControlAsync(
        string name, string? environment, string? breakGlasses, string? policyChanges, params ImmutableArray<StoredEvent>[] sessions)
    {
        var control = AuditControl.Factories.Select(factory => factory(environment)).Single(c => c.Name == name);
        using var archive = new MemoryStream(await _given.CreateArchiveAsync(sessions, breakGlasses ?? "[]", policyChanges));
        var result = EvidenceVerifier.Verify(archive, [_given.Key.PublicKey], [], new(control.ProcessSession));
        result.Verdict.ShouldBe(EvidenceVerdict.Intact, string.Join('\n', result.Findings));
        control.CompleteEvaluation(result);
        return control;
    }
}
