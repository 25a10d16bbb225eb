using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Runbooks.Tests.Uses;

namespace Cavra.Actors.Policy;

/// <summary>Conditions that can never be true are validation errors.</summary>
public sealed class ImpossibleConditionTests
{
    private const string QuestionStep = """
        - name: Decide
          id: decide
          ask: Does the replica catch up?
          answers: [Switch, Wait]
          outputs: [{name: site, enum: [fra, ams]}, {name: count, type: integer}]
        """;

    [Theory]
    [InlineData("now.weekday == 'Firday'", "now.weekday is never 'Firday'. Its value is one of 'monday', ", "Did you mean 'friday'? (character 16)")]
    [InlineData("now.weekday == 'Friday'", "'Friday'", "Did you mean 'friday'?")]
    [InlineData("'fri' != now.weekday", "'fri'", "Did you mean 'friday'? (character 1)")]
    [InlineData("now['weekday'] in ['saturday', ticket, 'Sunday']", "'Sunday'", "Did you mean 'sunday'?")]
    [InlineData("!(now.weekday in ['sat'])", "'sat'", "'saturday'")]
    [InlineData("now.weekday == 5", "is never 5", "'friday'")]
    [InlineData("now.weekday.startsWith('Fri')", "`now.weekday.startsWith('Fri')` is never true", "'friday'")]
    [InlineData("now.hour >= 25", "`now.hour >= 25` is never true", "from 0 to 23")]
    [InlineData("ticket == 'A' || 23 < now.hour", "`23 < now.hour`", "(character 18)")]
    [InlineData("now.hour == '9'", "'9'", "whole number")]
    [InlineData("now.minute in [0, 60]", "never 60", "from 0 to 59")]
    [InlineData("now.month == 0", "never 0", "from 1 to 12")]
    [InlineData("now.day < -1", "`now.day < -1`", "from 1 to 31")]
    [InlineData("now.year == 26", "never 26", "at least 1970")]
    [InlineData("now.time >= '9:00'", "'9:00'", "two digits")]
    [InlineData("now.time < '9:00'", "'9:00'", "two digits")]
    [InlineData("now.time > '23:59'", "`now.time > '23:59'`", "'00:00' to '23:59'")]
    [InlineData("now.date == '2026-02-30'", "'2026-02-30'", "'2026-12-24'")]
    [InlineData("now.date >= '24.12.2026'", "'24.12.2026'", "'2026-12-24'")]
    [InlineData("now.hour >= 22 && now.hour < 6", "`now.hour >= 22 && now.hour < 6` is never true", "join the comparisons with ||")]
    [InlineData("now.date >= '2026-12-24' && now.date <= '2026-01-06'", "is never true", "||")]
    [InlineData("environment == 'prod' && (ticket == 'A' && environment == 'dev')", "is never true", "'staging'")]
    [InlineData("environment == 'production'", "'production'", "Did you mean 'prod'?")]
    [InlineData("hosts.exists(h, profile == 'prod_critical')", "'prod_critical'", "Did you mean 'prod-critical'?")]
    [InlineData("requester.kind != 'human'", "'human'", "'person'")]
    [InlineData("step.connector == 'postgres'", "'postgres'", "'sql'")]
    [InlineData("run.blast_radius == 'critical'", "'critical'", "'high'")]
    [InlineData("step.destructive == 'true'", "'true'", "without quotes")]
    public void Load_ImpossiblePolicyCondition_ReportsValueLocationAndFix(string when, string value, string fix)
    {
        var text = FleetPlanFixture.CreatePolicyText(
            $"requirements: [{{id: a, when: \"{when}\", deny: No}}]\nemergencies: [{{id: b, on_call: x, when: \"{when}\", hosts: 1}}]");

        PolicyData.Load(text, out var problems).ShouldBeNull();

        problems.Select(p => (p.Line, p.Path, p.Code))
            .ShouldBe([(6, "requirements[0].when", "condition_never_true"), (7, "emergencies[0].when", "condition_never_true")]);
        problems[0].Message.ShouldContain(value, Case.Sensitive);
        problems[0].Message.ShouldContain(fix, Case.Sensitive);
    }

    [Theory]
    [InlineData("false")]
    [InlineData("now.weekday in ['saturday', 'sunday'] || now.hour >= 22 || now.hour < 6")]
    [InlineData("!(now.hour >= 0 && now.hour < 24 && now.weekday != 'friday')")]
    [InlineData("now.time >= '18:00' && now.time < '24:00'")]
    [InlineData("now.date >= '2026-12' && now.date < '2027' && now.year > 0")]
    [InlineData("now.hour == 9.0 && now.minute % 15 == 60 - 60")]
    [InlineData("step.number > 1 && step.number < 3")]
    [InlineData("profile.startsWith('prod') && now.weekday.matches('^s')")]
    [InlineData("hosts.exists(step, step.connector == 'usb' && step.environment == 'production')")]
    [InlineData("environment in ['dev', ticket] && environment == 'prod'")]
    [InlineData(@"environment == r'prod' && requester.kind == '\\x61gent'")]
    public void Load_SatisfiablePolicyCondition_IsAccepted(string when)
    {
        PolicyData.Load(FleetPlanFixture.CreatePolicyText($"requirements: [{{id: a, when: \"{when}\", deny: No}}]"), out var problems);

        problems.ShouldBeEmpty();
    }

    [Fact]
    public void Open_ActivePolicyWithImpossibleCondition_LoadsWithWarning()
    {
        var path = Path.GetTempFileName();
        try
        {
            File.WriteAllText(path, FleetPlanFixture.CreatePolicyText("requirements: [{id: a, when: now.hour >= 25, deny: No}]"));
            var warnings = new List<RunbookProblem>();

            var provider = PolicyDataProvider.Open(path, TimeProvider.System, onLoaded: data => warnings.AddRange(data.Warnings));

            provider.Current.HasRequirements.ShouldBeTrue();
            warnings.ShouldHaveSingleItem().Line.ShouldBe(6);
        }
        finally
        {
            File.Delete(path);
        }
    }

    [Theory]
    [InlineData("steps.decide.answer != 'wait'", "steps.decide.answer is never 'wait'. Its value is one of 'Switch', 'Wait'. Did you mean 'Wait'?")]
    [InlineData("steps.decide.answer in ['Switch', 'done']", "never 'done'")]
    [InlineData("steps.decide.answer != 'Switch' && steps.decide.answer != 'Wait'", "is never true")]
    [InlineData("'ber' == steps.decide.site", "one of 'fra', 'ams'")]
    [InlineData("steps.decide.count == 0", "convert the field with int()")]
    [InlineData("steps.decide.state == 'success'", "'succeeded'")]
    [InlineData("steps.decide.exit_code == '0'", "a number, without quotes")]
    [InlineData("inputs.mode == 'Fast'", "Did you mean 'fast'?")]
    [InlineData("inputs.copies == 3", "one of 1, 2")]
    [InlineData("inputs.force == 'true'", "true or false")]
    [InlineData("steps.decide.answer == 'Wait' && inputs.mode == '' && inputs.copies > 1 && inputs.force == true", null)]
    [InlineData("int(steps.decide.count) == 0 || steps.decide.state == 'skipped'", null)]
    public void Load_StepCondition_IsRejectedOnlyIfNeverTrue(string when, string? message)
    {
        var problems = RunbookLoader.Load(CreateRunbook($"{QuestionStep}\n- {{name: Act, command: [df], when: \"{when}\"}}")).Problems;

        problems.Select(p => p.Path).ShouldBe(message is null ? [] : ["steps[1].when"]);
        if (message is not null) problems[0].Message.ShouldContain(message, Case.Sensitive);
    }

    [Fact]
    public void Load_ComparisonWithHostLabel_IsAccepted() =>
        RunbookLoader.Load(CreateRunbook("- {name: Each, hosts: all, steps: [{name: Act, command: [df], when: inputs.mode == host.mode}]}"))
            .Problems.ShouldBeEmpty();

    [Fact]
    public void Load_ImpossibleAnswerFromIncludedRunbook_ReportsProblem()
    {
        var catalog = new FakeRunbookCatalog();
        catalog.StoreRunbook($"runbook_id: rb-ask\ntitle: Ask\noutputs: {{choice: '{{{{steps.decide.answer}}}}'}}\nsteps:\n{QuestionStep}");
        var text = CreateRunbook("- {name: Ask, id: ask, use: rb-ask}\n- {name: Act, command: [df], when: \"steps.ask.choice == 'wait'\"}");

        RunbookLoader.Load(text, usableRunbooks: catalog).Problems.ShouldHaveSingleItem().Message.ShouldContain("'Switch', 'Wait'");
    }

    [Fact]
    public void ListImpossibleConditions_StoredRunbook_ReturnsCondition()
    {
        var validRunbook = RunbookSamples.LoadValid(CreateRunbook($"{QuestionStep}\n- {{name: Act, command: [df], when: \"steps.decide.answer != 'Wait'\"}}"));
        var impossibleStep = validRunbook.Steps[1] with { When = "steps.decide.answer != 'wait'" };
        var json = CanonicalRunbookSerializer.ToJson(validRunbook with { Steps = validRunbook.Steps.SetItem(1, impossibleStep) });

        var stored = RunbookLoader.LoadStored(json).Runbook.ShouldNotBeNull();

        StepConditionDomainResolver.ListImpossibleConditions(stored).ShouldHaveSingleItem().Path.ShouldBe("steps[1].when");
    }

    private static string CreateRunbook(string steps) => $$"""
        runbook_id: rb-test
        title: Test
        inputs:
          - {name: mode, enum: [fast, safe]}
          - {name: copies, type: integer, enum: [1, 2], default: 1}
          - {name: force, type: boolean, default: false}
        steps:
        {{steps}}
        """;
}
