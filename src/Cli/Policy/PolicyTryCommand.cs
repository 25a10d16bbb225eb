using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Tokens;

namespace Cavra.Actors.Cli.Policy;

/// <summary>Implements <c>cavra policy try</c>, which simulates a policy file against past runs.</summary>
internal static class PolicyTryCommand
{
    internal static readonly TimeSpan DefaultPeriod = TimeSpan.FromDays(90);

    internal static Command Create(CliContext context)
    {
        var file = new Argument<string?>("FILE") { Description = "Policy file", Arity = ArgumentArity.ZeroOrOne };
        var preset = new Option<string?>("--preset") { Description = "Try the active policy with this preset: team or strict", HelpName = "NAME" };
        preset.AcceptOnlyFromAmong(PolicyPresetCommand.Names);
        var since = new Option<TimeSpan>("--since")
        {
            Description = "Period of run history to evaluate, such as 90d for the last 90 days",
            HelpName = "DURATION",
            DefaultValueFactory = _ => DefaultPeriod,
            CustomParser = result =>
            {
                if (CliDurationParser.TryParse(result.Tokens[0].Value, out var duration) && duration > TimeSpan.Zero)
                    return duration;
                result.AddError($"'{result.Tokens[0].Value}' is not a valid duration. Use a value such as 90d or 12h.");
                return default;
            },
        };
        return new Command(
            "try",
            "Compare the decisions that a policy file or preset and the active policy would make for past runs") { file, preset, since }
            .WithApiHandler(context, "admin", async call =>
            {
                var text = (call.GetValue(file), call.GetValue(preset)) switch
                {
                    ({ } path, null) => await PolicyCommands.ReadTextFileAsync(context, path, call.CancellationToken),
                    (null, { } name) => await PolicyPresetCommand.GetSwitchedPolicyAsync(call, name),
                    _ => throw new CliFailureException("pass either a policy file or --preset team|strict", ExitCodes.Usage),
                };
                return await SimulatePolicyAsync(call, text, context.Time.GetUtcNow() - call.GetValue(since));
            });
    }

    internal static async Task<int> SimulatePolicyAsync(ApiCommandContext call, string text, DateTimeOffset startTime)
    {
        var report = await call.Api.PostAsync("/api/v1/policy/trials", json =>
        {
            json.WriteString("data", text);
            json.WriteString("since", startTime);
        }, null, call.CancellationToken);
        if (call.Printer.TryPrintJson(report)) return ExitCodes.Ok;
        var check = await call.Api.PostAsync("/api/v1/policy/check", json => json.WriteString("data", text), null, call.CancellationToken);
        var changes = report.GetItems("changes").ToList();
        call.Printer.PrintLine($"{report.GetText("runs")} runs since {report.GetLocalTimeText("since")}"
            + (report.IsTrue("complete") ? "" : " (only the oldest runs were evaluated)")
            + (report.GetText("unknown") is "0" ? "" : $"; {report.GetText("unknown")} could not be evaluated because data is missing"));
        call.Printer.PrintTable(
            changes, "no runs would be affected", new JsonTableColumn("RUNS", "runs"), new JsonTableColumn("WOULD", FormatEffect),
            new JsonTableColumn("RULE", "rule"),
            new JsonTableColumn("EXAMPLES",
                c => string.Join(", ", c.GetItems("examples").Select(e => $"{e.GetText("ticket_id")} (run {e.GetText("session_id")})"))));
        foreach (var warning in check.GetItems("doubts"))
            call.Printer.PrintLine($"warning: line {warning.GetText("line")}: {warning.GetText("message")}");
        foreach (var condition in report.GetItems("doubtful")) call.Printer.PrintLine(FormatConditionWarning(condition));
        return ExitCodes.Ok;
    }

    private static string FormatConditionWarning(JsonElement condition) =>
        $"warning: the condition of {condition.GetText("requirement")} matched {(condition.GetText("held") == "0" ? "none" : "all")} of "
            + $"{condition.GetText("runs")} runs";

    private static string FormatEffect(JsonElement change) => change.GetText("effect") switch
    {
        "denied" => "be denied",
        "allowed" => "be allowed",
        "one_approval" => "ask for approval only once",
        "more_approvals" => "ask for approval at each step",
        "nobody" => "no longer require approval",
        _ => $"require approval from {change.GetText("people")} {(change.GetText("people") == "1" ? "person" : "people")}",
    };
}
