using System.Text.RegularExpressions;
using Cavra.Actors.Importers.Awx;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.StepConnectors.Ansible;
using FsCheck;
using FsCheck.Fluent;

namespace Cavra.Actors.Importers.Tests.Awx;

public sealed class AwxSurveyTests
{
    [Theory]
    [InlineData("\"type\": \"text\", \"required\": false, \"default\": \"\"", "String", false, null, null, "v={{inputs.v}}")]
    [InlineData("\"type\": \"textarea\", \"required\": true, \"min\": 2, \"default\": \"a\\nb\"",
        "String", true, "a\nb", "[\\s\\S]{2,}", "v={{inputs.v}}")]
    [InlineData("\"type\": \"integer\", \"required\": false, \"default\": 3", "Integer", false, "3", "-?(0|[1-9][0-9]*)", "{\"v\": {{inputs.v}}}")]
    [InlineData("\"type\": \"float\", \"required\": true, \"min\": 0, \"max\": 1",
        "Number", true, null, "(0)(\\.[0-9]+)?|1(\\.0+)?", "{\"v\": {{inputs.v}}}")]
    [InlineData("\"type\": \"multiplechoice\", \"required\": false, \"choices\": \"a\\nb\", \"default\": \"b\"",
        "String", false, "b", null, "v={{inputs.v}}")]
    public void Import_SurveyQuestion_BecomesInput(
        string question, string type, bool isRequired, string? defaultValue, string? pattern, string argument)
    {
        var imported = AwxExportSamples.ImportSurveyQuestion(question);

        var input = imported.Runbook.Inputs.Single();
        (input.Type.ToString(), input.Required, input.Default, input.Pattern).ShouldBe((type, isRequired, defaultValue, pattern));
        input.Enum.ShouldBe(question.Contains("choices") ? ["a", "b"] : []);
        imported.Runbook.Steps[0].Command.Argv.ShouldBe(["site.yml", "-e", argument]);
        imported.Missing.ShouldBeEmpty();
    }

    [Fact]
    public void Import_PasswordQuestion_BecomesCredential()
    {
        var imported = AwxExportSamples.ImportSurveyQuestion("\"type\": \"password\", \"required\": true, \"default\": \"hunter2\"");

        imported.Runbook.Inputs.ShouldBeEmpty();
        imported.GetCommandText().ShouldBe("site.yml -e @/run/cavra/credentials/cred-v");
        imported.Text.ShouldContain("credentials: [cred-v]");
        imported.Missing.Single().ShouldEndWith("the secret v");
    }

    [Fact]
    public void Import_MultiselectQuestion_BecomesListInput()
    {
        var imported = AwxExportSamples.ImportSurveyQuestion("\"type\": \"multiselect\", \"required\": true, \"choices\": [\"a.b\", \"c\"], \"default\": \"a.b\\nc\"");

        var input = imported.Runbook.Inputs.Single();
        (input.Type, input.Default).ShouldBe((InputType.List, "[\"a.b\",\"c\"]"));
        input.Enum.ShouldBe(["a.b", "c"]);
        imported.Missing.ShouldBeEmpty();
        var values = InputValueValidator.ValidateInputs(imported.Runbook.Inputs, new Dictionary<string, string> { ["v"] = "[\"c\"]" }).Values;
        new AnsibleConnector().SubstituteInputs(imported.Runbook.Steps[0].Command, values).Argv.ShouldBe(["site.yml", "-e", "{\"v\": [\"c\"]}"]);
    }

    /// <summary>AWX leaves the variable undefined when the question is skipped, which is not the same as an empty string.</summary>
    [Fact]
    public void Import_OptionalQuestionWithoutDefault_BecomesRequiredInput()
    {
        var imported = AwxExportSamples.ImportSurveyQuestion("\"type\": \"integer\", \"required\": false, \"default\": \"\"");

        imported.Runbook.Inputs.Single().Required.ShouldBeTrue();
        imported.Missing.Single().ShouldMention("skip ... question for v");
    }

    [Fact]
    public void Import_QuestionForTemplateVariable_UsesVariableAsDefault()
    {
        var imported = AwxExportSamples.ImportSurveyQuestion("\"type\": \"integer\", \"required\": true, \"default\": null", ", \"extra_vars\": \"v: 7\"");

        imported.Runbook.Inputs.Single().Default.ShouldBe("7");
        imported.GetCommandText().ShouldBe("site.yml -e {\"v\": {{inputs.v}}}");
    }

    [Fact]
    public void BuildPattern_MatchesOnlyNumbersInRange() => Prop.ForAll(
        ArbMap.Default.ArbFor<(short From, short To, short Tried)>(),
        t =>
        {
            var (from, to) = (Math.Min(t.From, t.To), Math.Max(t.From, t.To));
            bool MatchesPattern(string text, bool isInteger) =>
                Regex.IsMatch(text, $@"\A(?:{NumberRangePatternBuilder.BuildPattern(from, to, isInteger)})\z", RegexOptions.NonBacktracking);
            foreach (var number in new[] { t.Tried, from - 1, from, to, to + 1, 0 })
            {
                var isBetween = number >= from && number <= to;
                var text = number.ToString(CultureInfo.InvariantCulture);
                MatchesPattern(text, isInteger: true).ShouldBe(isBetween, $"{number} in {from}..{to}");
                MatchesPattern(text, isInteger: false).ShouldBe(isBetween, $"{number} in {from}..{to}");
                // Appending ".5" moves the number half a unit away from zero.
                var half = number < 0 ? number - 0.5m : number + 0.5m;
                MatchesPattern($"{text}.5", isInteger: false).ShouldBe(half >= from && half <= to, $"{half} in {from}..{to}");
            }

            MatchesPattern("007", isInteger: true).ShouldBeFalse();
        }).QuickCheckThrowOnFailure();
}
