using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Runbooks.Tests;

public sealed class CanonicalRunbookSerializerTests
{
    [Fact]
    public void ToJson_Reloaded_ReturnsSameRunbook()
    {
        var runbook = RunbookSamples.LoadValid(RunbookSamples.Contract);
        var json = CanonicalRunbookSerializer.ToJson(runbook);
        var reloaded = RunbookLoader.Load(json, RunbookFormat.Json);
        reloaded.Problems.ShouldBeEmpty();
        CanonicalRunbookSerializer.ToJson(reloaded.Runbook!).ShouldBe(json);
        CanonicalRunbookSerializer.ComputeDigest(reloaded.Runbook!).ShouldBe(CanonicalRunbookSerializer.ComputeDigest(runbook));
    }

    /// <summary>
    /// The canonical form lists all environments, including prod. A runbook that lists none may still use <c>on_failure: fail</c>, so its
    /// stored form must load.
    /// </summary>
    [Fact]
    public void LoadStored_RunbookWithoutEnvironments_StaysValid()
    {
        var runbook = RunbookSamples.LoadValid(RunbookSamples.CreateYamlWithStep("on_failure: fail"));

        RunbookLoader.LoadStored(CanonicalRunbookSerializer.ToJson(runbook)).Problems.ShouldBeEmpty();
    }

    [Fact]
    public void ComputeDigest_DifferentCommentsOrderOrFormat_IsUnchanged()
    {
        var baseline = ComputeDigest("runbook_id: rb-a\ntitle: T\nsteps:\n  - name: S\n    command: [ls, \"-l\"]\n");
        ComputeDigest(
                "# note\ntitle: 'T'\nsteps: [{command: [ls, -l], name: S, timeout: 300s, blast_radius: low}]\nrunbook_id: rb-a\nenvironments: [prod, dev, staging]"
            )
            .ShouldBe(baseline);
        CanonicalRunbookSerializer
            .ComputeDigest(
                RunbookLoader.Load("""{"title":"T","runbook_id":"rb-a","steps":[{"name":"S","command":["ls","-l"]}]}""", RunbookFormat.Json).Runbook!
            )
            .ShouldBe(baseline);
    }

    [Theory]
    [InlineData("title: Other", "")]
    [InlineData("owner: sre", "")]
    [InlineData("", "timeout: 6m")]
    [InlineData("", "cwd: /tmp")]
    [InlineData("", "blast_radius: high")]
    [InlineData("", "critical: true")]
    [InlineData("", "destructive: true")]
    [InlineData("", "idempotent: true")]
    [InlineData("", "irreversible: true")]
    [InlineData("", "confidence_score: 0.5")]
    [InlineData("", "auto_approve_threshold: 0.5")]
    [InlineData("", "retry: {max_attempts: 0}")]
    [InlineData("", "retry: {backoff: 6s}")]
    [InlineData("", "credentials: [c]")]
    [InlineData("", "credentials: [{id: c, ttl: 1m}]")]
    [InlineData("", "expect: {exit_code: 1}")]
    [InlineData("", "expect: {stdout_matches: a}")]
    [InlineData("", "on_failure: pause")]
    [InlineData("", "approval: {quorum: 1 of sre}")]
    [InlineData("", "writable: [/srv/a]")]
    [InlineData("", "network: [\"a:1\"]")]
    [InlineData("", "targets: [a]")]
    [InlineData("", "targets: [a]\naction_budget: {per: 1h, max: 1}")]
    [InlineData("", "rollback: {command: [ls]}")]
    [InlineData("", "rollback: {command: [ls], timeout: 1m}")]
    [InlineData("", "rollback: {command: [ls], conditions: [manual]}")]
    public void ComputeDigest_AnyFieldChanged_ChangesDigest(string runbookFields, string stepFields)
    {
        var text = RunbookSamples.CreateYamlWithStep(stepFields, runbookFields: runbookFields);
        var digest = ComputeDigest(runbookFields.StartsWith("title", StringComparison.Ordinal) ? text.Replace("title: Test\n", "", StringComparison.Ordinal) : text);
        digest.ShouldNotBe(ComputeDigest(RunbookSamples.CreateYamlWithStep("")));
    }

    [Theory]
    [InlineData("90s", 90_000)]
    [InlineData("10m", 600_000)]
    [InlineData("1h30m", 5_400_000)]
    [InlineData("00:10:00", 600_000)]
    [InlineData("1d", 86_400_000)]
    [InlineData("250ms", 250)]
    [InlineData("0s", 0)]
    public void DurationFormat_ValidDuration_RoundTrips(string text, long milliseconds)
    {
        DurationFormat.TryParse(text, out var value).ShouldBeTrue();
        value.TotalMilliseconds.ShouldBe(milliseconds);
        DurationFormat.TryParse(DurationFormat.Format(value), out var reparsed).ShouldBeTrue();
        reparsed.ShouldBe(value);
    }

    [Theory]
    [InlineData("")]
    [InlineData("60")]
    [InlineData("-5s")]
    [InlineData("5 s")]
    [InlineData("30m1h")]
    [InlineData("5s5s")]
    [InlineData("1:2")]
    [InlineData("99999999999d")]
    [InlineData("9999d")]
    [InlineData("s")]
    [InlineData("1.5h")]
    public void DurationFormat_InvalidDuration_FailsToParse(string text) => DurationFormat.TryParse(text, out _).ShouldBeFalse();

    [Fact]
    public void FindMatchingRunbooks_TicketAndService_ReturnsMatchingRules()
    {
        RunbookMatch?[] rules = [new("INC-", null), new("INC-", "storage"), new("CHG-", "db"), null, new(null, "net")];
        TicketRunbookMatcher.FindMatchingRunbooks(rules, r => r, "INC-1").Count.ShouldBe(2);
        TicketRunbookMatcher.FindMatchingRunbooks(rules, r => r, "CHG-1").ShouldBe([rules[2]]);
        TicketRunbookMatcher.FindMatchingRunbooks(rules, r => r, "CHG-1", "web").ShouldBeEmpty();
        TicketRunbookMatcher.FindMatchingRunbooks(rules, r => r, "X-1").ShouldBeEmpty();
        TicketRunbookMatcher.FindMatchingRunbooks([new RunbookMatch("a", null)], r => r, "auto:0123456789ab").ShouldBeEmpty();
        TicketRunbookMatcher.FindMatchingRunbooks(rules, r => r, "X-1", "net").ShouldBe([rules[4]]);
    }

    private static string ComputeDigest(string yaml) => CanonicalRunbookSerializer.ComputeDigest(RunbookSamples.LoadValid(yaml));
}
