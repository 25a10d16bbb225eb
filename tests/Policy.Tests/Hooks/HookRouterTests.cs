using Cavra.Actors.Domain.Hooks.Alerts;
using Cavra.Actors.Domain.Hooks.Rules;
using Cavra.Actors.Hooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Tests.Hooks;

/// <summary>Tests the behavior described under "Rules" in docs/reference/webhooks.md.</summary>
public class HookRouterTests
{
    private static readonly HookRule Disk = new()
    {
        Name = "disk",
        When = [new("/labels/alertname") { EqualTo = "DiskFull" }, new("/labels/instance") { Pattern = @"(?<host>[a-z0-9-]+)(:\d+)?" }],
        Ticket = "INC-{{/labels/alertname}}-{{host}}",
        Runbook = "rb-disk-pressure",
        EnvironmentProfile = "dev-flex",
        Inputs = Inputs("""
            {"path": "{{/labels/mountpoint}}", "where": ["{{host}}"], "labels": "{{/labels}}", "free": 20, "text": "{{ host }} of {{/severity}}"}
            """),
    };

    [Fact]
    public void FirstRuleThatFits_MakesTheRun_AndTheOthersAreNamed()
    {
        var other = new HookRule { Name = "any", Ticket = "INC-1" };

        var alert = Route([new() { Name = "never", When = [new("/labels/none") { Exists = true }], Ticket = "x" }, Disk, other]);

        (alert.Rule, alert.AlsoFits.Single(), alert.Problem).ShouldBe(("disk", "any", null));
        var run = alert.Run.ShouldNotBeNull();
        (run.TicketId, run.RunbookId, run.EnvironmentProfile).ShouldBe(("INC-DiskFull-web-1", "rb-disk-pressure", EnvironmentProfile.DevFlex));
        run.InputsJson["path"].ShouldBe("\"/var\"");
        run.InputsJson["where"].ShouldBe("[\"web-1\"]");
        run.InputsJson["free"].ShouldBe("20");
        run.InputsJson["text"].ShouldBe("\"web-1 of critical\"");
        var labels = JsonElement.Parse(run.InputsJson["labels"]);
        labels.GetProperty("severity").GetString().ShouldBe("critical", "a pointer alone keeps the value's type");
    }

    [Theory]
    [InlineData("crit)|(?:none", "stored")]
    [InlineData("warn)|(?:none", null)]
    public void RouteAlert_StoredUnbalancedPattern_StillAppliesTheCondition(string pattern, string? expectedRule) =>
        Route([new() { Name = "stored", Ticket = "INC-1", When = [new("/severity") { Pattern = pattern }] }]).Rule.ShouldBe(expectedRule);

    [Theory]
    [InlineData("/severity", "equals", true)]
    [InlineData("/payload/status", "exists", true)]
    [InlineData("/payload/none", "exists", false)]
    [InlineData("/labels", "equals", false)]
    [InlineData("/labels/severity", "one_of", true)]
    [InlineData("/labels/mountpoint", "one_of", false)]
    [InlineData("/labels/severity", "pattern", true)]
    [InlineData("/summary", "pattern", false)]
    public void Condition_LooksAtTheWholeValue(string pointer, string test, bool fits)
    {
        var condition = test switch
        {
            "equals" => new HookCondition(pointer) { EqualTo = "critical" },
            "one_of" => new(pointer) { OneOf = ["page", "critical"] },
            "pattern" => new(pointer) { Pattern = "crit.*" },
            _ => new(pointer) { Exists = true },
        };

        Route([new() { Name = "r", When = [condition], Ticket = "INC-1" }]).Problem.ShouldBe(fits ? null : AlertOutcome.NoRule);
    }

    [Fact]
    public void RulesThatNameDifferentEnvironments_StartNothing()
    {
        var prod = new HookRule { Name = "prod", Ticket = "INC-1", EnvironmentProfile = "prod-critical" };

        var alert = Route([Disk, prod]);

        (alert.Run, alert.Problem).ShouldBe((null, AlertOutcome.Contradiction));
        alert.Detail.ShouldBe("conflicting environment profiles: rule disk selects dev-flex, but rule prod selects prod-critical");
        Route([Disk, prod with { EnvironmentProfile = null }]).Run.ShouldNotBeNull();
    }

    [Theory]
    [InlineData("{{/labels/none}}", "ticket: the alert has no text value at /labels/none")]
    [InlineData("{{/labels}}", "ticket: the alert has no text value at /labels")]
    [InlineData("{{/annotations/long}}", "1 to 200 characters")]
    [InlineData("{{/annotations/lines}}", "no control characters")]
    public void TextThatCannotBeATicket_StartsNothing(string ticket, string detail)
    {
        var alert = Route([Disk with { Ticket = ticket }]);

        (alert.Run, alert.Problem).ShouldBe((null, AlertOutcome.Unmapped));
        alert.Detail.ShouldNotBeNull().ShouldContain(detail);
    }

    [Fact]
    public void TemplateInAnAlert_IsText()
    {
        var alert = Route([Disk with { Inputs = Inputs("""{"path": "{{/annotations/template}}"}""") }]);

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
    public void WrongRule_IsNamedByItsField(string json, string field)
    {
        var rule = JsonSerializer.Deserialize<HookRule>(json.Insert(1, "\"name\": \"r\", "), Wire.WireJson.Options)!;

        HookRouter.GetValidationErrors([rule]).Select(p => p.Field).ShouldBe([field]);
    }

    [Fact]
    public void RulesWithoutNumberOrName_AreRefused()
    {
        HookRouter.GetValidationErrors([]).Single().Field.ShouldBe("rules");
        HookRouter.GetValidationErrors([Disk, Disk]).Single().Message.ShouldContain("'disk'");
        HookRouter.GetValidationErrors([Disk]).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("/labels/alertname", "equals", "/labels/alertname is 'DiskFull', but must be 'critical'")]
    [InlineData("/labels/none", "equals", "/labels/none is missing, but must be 'critical'")]
    [InlineData("/labels/alertname", "one_of", "/labels/alertname is 'DiskFull', but must be one of 'page', 'critical'")]
    [InlineData("/labels/alertname", "pattern", "/labels/alertname is 'DiskFull', but must match crit.*")]
    [InlineData("/labels/none", "exists", "/labels/none is missing, but must be present")]
    [InlineData("/labels/alertname", "absent", "/labels/alertname is 'DiskFull', but must be absent")]
    public void RuleThatDoesNotFit_NamesTheConditionThatFailed_WithTheAlertsValue(string pointer, string test, string detail)
    {
        var condition = test switch
        {
            "equals" => new HookCondition(pointer) { EqualTo = "critical" },
            "one_of" => new(pointer) { OneOf = ["page", "critical"] },
            "pattern" => new(pointer) { Pattern = "crit.*" },
            _ => new(pointer) { Exists = test == "exists" },
        };
        var alert = AlertParser.Parse(HookKind.Alertmanager, JsonElement.Parse(Deliveries.Alertmanager)).Alerts[0];
        var rules = new HookRouter([Disk, new() { Name = "other", When = [new("/labels/alertname") { Exists = true }, condition], Ticket = "INC-1" }]);

        var trials = rules.ExplainMatches(alert, text => text);

        trials.Select(t => (t.Rule, t.Fits, t.Detail)).ShouldBe([("disk", true, null), ("other", false, detail)]);
        trials[1].Failed.ShouldBe(condition);
    }

    private static RoutedAlert Route(ImmutableArray<HookRule> rules)
    {
        var annotations = $$"""{"template": "{{"{{/labels/alertname}}"}}", "lines": "a\nb", "long": "{{new string('x', 201)}}", "summary": """;
        var body = Deliveries.Alertmanager.Replace("""{"summary": """, annotations, StringComparison.Ordinal);
        return new HookRouter(rules).RouteAlert(AlertParser.Parse(HookKind.Alertmanager, JsonElement.Parse(body)).Alerts[0], "summary");
    }

    private static ImmutableSortedDictionary<string, JsonElement> Inputs(string json) =>
        JsonElement.Parse(json).EnumerateObject().ToImmutableSortedDictionary(i => i.Name, i => i.Value);
}
