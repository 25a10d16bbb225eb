using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Tokens;

namespace Cavra.Actors.Cli.Policy;

/// <summary>Implements <c>cavra policy try</c>, which simulates a policy file against past runs.</summary>
internal static class PolicyTry
{
    internal static Command Create(CliContext context)
    {
        var file = new Argument<string>("FILE") { Description = "Policy file" };
        var since = new Option<TimeSpan>("--since")
        {
            Description = "How far back to evaluate past runs, such as 90d",
            HelpName = "DURATION",
            DefaultValueFactory = _ => TimeSpan.FromDays(90),
            CustomParser = result =>
            {
                if (DurationText.TryParse(result.Tokens[0].Value, out var duration) && duration > TimeSpan.Zero) return duration;
                result.AddError($"'{result.Tokens[0].Value}' is not a valid duration. Use a value such as 90d or 12h.");
                return default;
            },
        };
        return new Command("try", "Simulate a policy against past runs and compare it with the active policy") { file, since }
            .Acting(context, "admin", async call =>
            {
                var text = await PolicyCommands.Text(context, call.Value(file)!, call.Stop);
                var from = context.Time.GetUtcNow() - call.Value(since);
                var report = await call.Api.PostAsync("/api/v1/policy/trials", json =>
                {
                    json.WriteString("data", text);
                    json.WriteString("since", from);
                }, null, call.Stop);
                if (call.Printer.WroteJson(report)) return ExitCodes.Ok;
                var check = await call.Api.PostAsync("/api/v1/policy/check", json => json.WriteString("data", text), null, call.Stop);
                var changes = report.Items("changes").ToList();
                call.Printer.Line($"{report.Text("runs")} runs since {report.Time("since")}"
                    + (report.IsTrue("complete") ? "" : " (oldest runs only)")
                    + (report.Text("unknown") is "0" ? "" : $"; {report.Text("unknown")} could not be evaluated because data is missing"));
                call.Printer.Table(
                    changes, "no runs would be affected", new Column("RUNS", "runs"), new Column("WOULD", Would), new Column("RULE", "rule"),
                    new Column("EXAMPLES", c => string.Join(", ", c.Items("examples").Select(e => $"{e.Text("ticket_id")} (run {e.Text("session_id")})"))));
                foreach (var doubt in check.Items("doubts")) call.Printer.Line($"warning: line {doubt.Text("line")}: {doubt.Text("message")}");
                foreach (var doubtful in report.Items("doubtful")) call.Printer.Line(Mind(doubtful));
                return ExitCodes.Ok;
            });
    }

    private static string Mind(JsonElement condition) =>
        $"warning: the condition of {condition.Text("requirement")} matched {(condition.Text("held") == "0" ? "none" : "all")} of "
            + $"{condition.Text("runs")} runs";

    private static string Would(JsonElement change) => change.Text("effect") switch
    {
        "denied" => "be denied",
        "allowed" => "be allowed",
        "nobody" => "no longer require approval",
        _ => $"require approval from {change.Text("people")} {(change.Text("people") == "1" ? "person" : "people")}",
    };
}
