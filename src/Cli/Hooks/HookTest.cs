using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Hooks;

/// <summary>Implements <c>cavra hook test</c>, which evaluates a payload against a webhook's rules without starting a run.</summary>
internal static class HookTest
{
    internal static Command Create(CliContext context)
    {
        var file = new Argument<string>("FILE") { Description = "JSON payload from the provider, or - for standard input" };
        var hook = new Option<string?>("--hook") { Description = "Webhook to test (optional if there is only one)", HelpName = "NAME" };
        var command = new Command("test", "Test a payload against a webhook's rules without starting a run") { file, hook };
        return command.Acting(context, "viewer", async call =>
        {
            var bytes = await HookFile.Read(context, call.Value(file), call.Stop);
            using var body = HookFile.Json(bytes);
            var name = call.Value(hook) ?? await OnlyHook(call);
            var trial = await call.Api.SendAsync(HttpMethod.Post, HookCommands.Kind.Path(name) + "/test", body, call.Stop);
            if (call.Printer.WroteJson(trial)) return ExitCodes.Ok;
            call.Printer.Table(
                trial.Items("alerts"),
                "the payload contains no alerts",
                new Column("ALERT", "summary"),
                new Column("RULE", "rule"),
                new Column("TICKET", "ticket_id"),
                new Column("RUNBOOK", "runbook_id"),
                new Column("PROFILE", "environment_profile"),
                new Column("INPUTS", a => Inputs(a.At("inputs"))),
                new Column("EXPECTED OUTCOME", Outcome));
            foreach (var alert in trial.Items("alerts"))
                foreach (var rule in alert.Items("rules").Where(r => r.Text("detail").Length > 0))
                    call.Printer.Line($"{alert.Text("summary")}: rule {rule.Text("rule")} does not match: {rule.Text("detail")}");
            if (trial.Number("count") > trial.Items("alerts").Count())
                call.Printer.Remark($"The payload contains {trial.Text("count")} alerts. Only the first ones are shown.");
            return ExitCodes.Ok;
        });
    }

    private static async Task<string> OnlyHook(ApiCall call)
    {
        var hooks = (await call.Api.GetAsync(HookCommands.Kind.Root + "?limit=200", call.Stop)).Items("items").Select(h => h.Text("name")).ToList();
        return hooks.Count switch
        {
            1 => hooks[0],
            0 => throw new CliFailureException($"no webhooks; add one with: {ThisCommand.Name} hook add", ExitCodes.Failed),
            _ => throw new CliFailureException($"select a webhook: --hook {string.Join('|', hooks)}", ExitCodes.Usage),
        };
    }

    private static string Inputs(JsonElement inputs) =>
        inputs.ValueKind == JsonValueKind.Object
            ? string.Join(", ", inputs.EnumerateObject().Select(i => $"{i.Name}={JsonRead.Shown(i.Value)}"))
            : "";

    private static string Outcome(JsonElement alert) => (alert.Text("outcome"), alert.Number("approvals")) switch
    {
        ("started", > 0 and var approvals) => $"started, after {approvals} approval(s)",
        _ => HookCommands.Outcome(alert),
    };
}
