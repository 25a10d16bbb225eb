using Cavra.Actors.Domain.Hooks.Alerts;
using Cavra.Actors.Domain.Hooks.Rules;
using Cavra.Actors.Hooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Tests.Hooks;

/// <summary>Tests the behavior described under "Rules" in docs/guides/webhooks.md.</summary>
public class HookRouterTests
{
    private static readonly HookRule DiskRule = new()
    {
        Name = "disk",
        When = [new("/labels/alertname") { EqualTo = "DiskFull" }, new("/labels/instance") { Pattern = @"(?<host>[a-z0-9-]+)(:\d+)?" }],
        Ticket = "INC-{{/labels/alertname}}-{{host}}",
        Runbook = "rb-disk-pressure",
        EnvironmentProfile = "dev-flex",
        Inputs = ParseInputs("""
            {"path": "{{/labels/mountpoint}}", "where": ["{{host}}"], "labels": "{{/labels}}", "free": 20, "text": "{{ host }} of {{/severity}}"}
            """),
    };

    [Fact]
    public void RouteAlert_SeveralRulesMatch_UsesFirstAndListsOthers()
    {
        var other = new HookRule { Name = "any", Ticket = "INC-1" };

        var alert = RouteSampleAlert([new() { Name = "never", When = [new("/labels/none") { Exists = true }], Ticket = "x" }, DiskRule, other]);

        (alert.Rule, alert.AlsoFits.Single(), alert.Problem).ShouldBe(("disk", "any", null));
        var session = alert.Run.ShouldNotBeNull();
        (session.TicketId, session.RunbookId, session.EnvironmentProfile).ShouldBe(("INC-DiskFull-web-1", "rb-disk-pressure", EnvironmentProfile.DevFlex));
        session.InputsJson["path"].ShouldBe("\"/var\"");
        session.InputsJson["where"].ShouldBe("[\"web-1\"]");
        session.InputsJson["free"].ShouldBe("20");
        session.InputsJson["text"].ShouldBe("\"web-1 of critical\"");
        var labels = JsonElement.Parse(session.InputsJson["labels"]);
        labels.GetProperty("severity").GetString().ShouldBe("critical", "a pointer alone keeps the value's type");
    }

    [Theory]
    [InlineData("crit)|(?:none", "stored")]
    [InlineData("warn)|(?:none", null)]
    public void RouteAlert_StoredUnbalancedPattern_StillAppliesTheCondition(string pattern, string? expectedRule) =>
        RouteSampleAlert([new() { Name = "stored", Ticket = "INC-1", When = [new("/severity") { Pattern = pattern }] }]).Rule.ShouldBe(expectedRule);

    [Theory]
    [InlineData("/severity", "equals", true)]
    [InlineData("/payload/status", "exists", true)]
    [InlineData("/payload/none", "exists", false)]
    [InlineData("/labels", "equals", false)]
    [InlineData("/labels/severity", "one_of", true)]
    [InlineData("/labels/mountpoint", "one_of", false)]
    [InlineData("/labels/severity", "pattern", true)]
    [InlineData("/summary", "pattern", false)]
    public void RouteAlert_Condition_MatchesWholeValue(string pointer, string conditionKind, bool matches)
    {
        var condition = conditionKind switch
        {
            "equals" => new HookCondition(pointer) { EqualTo = "critical" },
            "one_of" => new(pointer) { OneOf = ["page", "critical"] },
            "pattern" => new(pointer) { Pattern = "crit.*" },
            _ => new(pointer) { Exists = true },
        };

        RouteSampleAlert([new() { Name = "r", When = [condition], Ticket = "INC-1" }]).Problem.ShouldBe(matches ? null : AlertOutcome.NoRule);
    }

    [Fact]
    public void RouteAlert_ConflictingEnvironmentProfiles_StartsNoSession()
    {
        var prod = new HookRule { Name = "prod", Ticket = "INC-1", EnvironmentProfile = "prod-critical" };

        var alert = RouteSampleAlert([DiskRule, prod]);

        (alert.Run, alert.Problem).ShouldBe((null, AlertOutcome.Contradiction));
        alert.Detail.ShouldMention("conflicting ... disk ... dev-flex ... prod ... prod-critical");
        RouteSampleAlert([DiskRule, prod with { EnvironmentProfile = null }]).Run.ShouldNotBeNull();
    }

    [Theory]
    [InlineData("{{/labels/none}}", "ticket ... no text value ... /labels/none")]
    [InlineData("{{/labels}}", "ticket ... no text value ... /labels")]
    [InlineData("{{/annotations/long}}", "1 to 200 characters")]
    [InlineData("{{/annotations/lines}}", "no control characters")]
    public void RouteAlert_InvalidTicketId_StartsNoSession(string ticket, string detail)
    {
        var alert = RouteSampleAlert([DiskRule with { Ticket = ticket }]);

        (alert.Run, alert.Problem).ShouldBe((null, AlertOutcome.Unmapped));
        alert.Detail.ShouldMention(detail);
    }

    [Fact]
    public void RouteAlert_TemplateSyntaxInAlert_IsNotExpanded()
    {
        var alert = RouteSampleAlert([DiskRule with { Inputs = ParseInputs("""{"path": "{{/annotations/template}}"}""") }]);

        alert.Run!.InputsJson["path"].ShouldContain("{{/labels/alertname}}");
    }

    [Theory]
    [InlineData("""{"ticket": "{{/labels/a"}""", "rules[0].ticket")]
    [InlineData("""{"ticket": "{{host}}"}""", "rules[0].ticket")]
    [InlineData("""{"ticket": "{{/a~2}}"}""", "rules[0].ticket")]
    [InlineData("""{"ticket": " "}""", "rules[0].ticket")]
    [InlineData("""{"ticket": "x", "inputs": {"a": ["{{b}}"]}}""", "rules[0].inputs.a")]
    [InlineData("""{"ticket": "x", "environment_profile": "moon"}""", "rules[0].environment_profile")]
    [InlineData("""{"ticket": "x", "when": [{"pointer": "labels"}]}""", "rules[0].when[0].pointer")]
    [InlineData("""{"ticket": "x", "when": [{"pointer": "/a"}]}""", "rules[0].when[0].pointer")]
    [InlineData("""{"ticket": "x", "when": [{"pointer": "/a", "equals": "1", "exists": true}]}""", "rules[0].when[0].pointer")]
    [InlineData("""{"ticket": "x", "when": [{"pointer": "/a", "pattern": "("}]}""", "rules[0].when[0].pattern")]
    [InlineData("""{"ticket": "x", "when": [{"pointer": "/a", "pattern": "(a)\\1"}]}""", "rules[0].when[0].pattern")]
    [InlineData("""{"ticket": "x", "when": [{"pointer": "/a", "one_of": []}]}""", "rules[0].when[0].one_of")]
    public void GetValidationErrors_InvalidRule_NamesField(string json, string field)
    {
        var rule = JsonSerializer.Deserialize<HookRule>(json.Insert(1, "\"name\": \"r\", "), Wire.WireJson.Options)!;

        HookRouter.GetValidationErrors([rule]).Select(p => p.Field).ShouldBe([field]);
    }

    [Fact]
    public void GetValidationErrors_NoRulesOrDuplicateNames_ReturnsError()
    {
        HookRouter.GetValidationErrors([]).Single().Field.ShouldBe("rules");
        HookRouter.GetValidationErrors([DiskRule, DiskRule]).Single().Message.ShouldContain("'disk'");
        HookRouter.GetValidationErrors([DiskRule]).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("/labels/alertname", "equals", "/labels/alertname is 'DiskFull', but must be 'critical'")]
    [InlineData("/labels/none", "equals", "/labels/none is missing, but must be 'critical'")]
    [InlineData("/labels/alertname", "one_of", "/labels/alertname is 'DiskFull', but must be one of 'page', 'critical'")]
    [InlineData("/labels/alertname", "pattern", "/labels/alertname is 'DiskFull', but must match crit.*")]
    [InlineData("/labels/none", "exists", "/labels/none is missing, but must be present")]
    [InlineData("/labels/alertname", "absent", "/labels/alertname is 'DiskFull', but must be absent")]
    public void ExplainMatches_RuleDoesNotMatch_ReportsConditionAndValue(string pointer, string conditionKind, string detail)
    {
        var condition = conditionKind switch
        {
            "equals" => new HookCondition(pointer) { EqualTo = "critical" },
            "one_of" => new(pointer) { OneOf = ["page", "critical"] },
            "pattern" => new(pointer) { Pattern = "crit.*" },
            _ => new(pointer) { Exists = conditionKind == "exists" },
        };
        var alert = AlertParser.Parse(HookKind.Alertmanager, JsonElement.Parse(SampleWebhookPayloads.Alertmanager)).Alerts[0];
        var router = new HookRouter([DiskRule, new() { Name = "other", When = [new("/labels/alertname") { Exists = true }, condition], Ticket = "INC-1" }]);

        var results = router.ExplainMatches(alert, text => text);

        results.Select(t => (t.Rule, t.Fits, t.Detail)).ShouldBe([("disk", true, null), ("other", false, detail)]);
        results[1].Failed.ShouldBe(condition);
    }

    private static RoutedAlert RouteSampleAlert(ImmutableArray<HookRule> rules)
    {
        var annotations = $$"""{"template": "{{"{{/labels/alertname}}"}}", "lines": "a\nb", "long": "{{new string('x', 201)}}", "summary": """;
        var body = SampleWebhookPayloads.Alertmanager.Replace("""{"summary": """, annotations, StringComparison.Ordinal);
        return new HookRouter(rules).RouteAlert(AlertParser.Parse(HookKind.Alertmanager, JsonElement.Parse(body)).Alerts[0], "summary");
    }

    private static ImmutableSortedDictionary<string, JsonElement> ParseInputs(string json) =>
        JsonElement.Parse(json).EnumerateObject().ToImmutableSortedDictionary(i => i.Name, i => i.Value);
}
