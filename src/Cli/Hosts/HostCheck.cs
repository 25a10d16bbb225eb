using System.CommandLine;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>
/// Implements <c>cavra host check</c>, which lists the sudo or doas rules that a runbook needs on a host and reports which are missing.
/// </summary>
internal static class HostCheck
{
    internal static Command Create(CliContext context)
    {
        var name = HostCommands.Kind.Name();
        var runbook = new Option<string>("--for") { Description = "Runbook to check", Required = true, HelpName = "RUNBOOK" };
        var input = new Option<string[]>("--input", "-i")
        {
            Description = "Runbook input, as in cavra run preview (repeatable)",
            AllowMultipleArgumentsPerToken = true,
            HelpName = "NAME=VALUE",
        };
        var key = new Option<string?>("--identity") { Description = "Private key to log in with (default: your SSH keys)", HelpName = "FILE" };
        var configuration = new Option<string?>("--ssh-config")
        {
            Description = "SSH configuration file to use instead of your own",
            HelpName = "FILE",
        };
        var command = new Command("check", "Show the sudoers rules that a runbook needs on a host, and which of them are missing")
        {
            name, runbook, input, key, configuration,
        };
        return command.Acting(context, "operator", async call =>
        {
            var host = await call.Api.GetAsync(HostCommands.Kind.Path(call.Value(name)), call.Stop);
            var plan = await Preview(call, host, call.Value(runbook)!, call.Value(input) ?? []);
            var wanted = HostRight.Of(plan, host);
            string[] options =
            [
                .. call.Value(key) is { } file ? new[] { "-i", file } : [],
                .. call.Value(configuration) is { } other ? new[] { "-F", other } : [],
            ];
            var (found, problem) = wanted.Count == 0 ? (wanted, "") : await new HostLogin(context, host, options).Ask(wanted);
            if (call.Printer.Json) call.Printer.Document(Answer(host, found ?? wanted, problem));
            else if (wanted.Count == 0) call.Printer.Line(Nothing(plan, host));
            else Print(call, host, found ?? wanted, problem);
            return (found ?? wanted).Any(r => r.IsAllowed == false) ? ExitCodes.Failed : ExitCodes.Ok;
        });
    }

    private static async Task<JsonElement> Preview(ApiCall call, JsonElement host, string runbook, IReadOnlyList<string> texts)
    {
        var inputs = await RunInputs.Read(call, runbook, texts);
        var profile = host.Text("environment") switch { "prod" => "prod-standard", "staging" => "staging-standard", _ => "dev-flex" };
        return await call.Api.PostAsync("/api/v1/executions/preview", json =>
        {
            json.WriteString("ticket_id", "CHECK-" + Guid.NewGuid().ToString("N")[..8]);
            json.WriteString("runbook_id", runbook);
            json.WriteString("environment_profile", profile);
            json.WriteStartObject("inputs");
            foreach (var (name, value) in inputs)
            {
                json.WritePropertyName(name);
                value.WriteTo(json);
            }

            json.WriteEndObject();
        }, null, call.Stop);
    }

    private static JsonElement Answer(JsonElement host, IReadOnlyList<HostRight> rights, string problem) =>
        new JsonObject
        {
            ["host"] = host.Text("name"),
            ["problem"] = problem.Length > 0 ? problem : null,
            ["rights"] = new JsonArray([.. rights.Select(r => new JsonObject
            {
                ["step_number"] = r.Step,
                ["is_rollback"] = r.IsRollback,
                ["account"] = r.Account,
                ["allowed"] = r.IsAllowed,
                ["lines"] = new JsonArray([.. r.Lines(host).Select(l => JsonValue.Create(l))]),
            })]),
        }.Element();

    /// <summary>Explains why no rules are needed. Often the runbook does not target the host being checked.</summary>
    private static string Nothing(JsonElement plan, JsonElement host) =>
        plan.Items("steps").Any(s => s.Items("hosts").Any(h => JsonRead.Shown(h) == host.Text("name")))
            ? $"no step runs as another user on {host.Text("name")}"
            : $"no step targets {host.Text("name")}. If an input selects the hosts, pass --input NAME={host.Text("name")}";

    private static void Print(ApiCall call, JsonElement host, IReadOnlyList<HostRight> rights, string problem)
    {
        var name = host.Text("name");
        var file = host.Text("become_method") == "doas" ? "/etc/doas.conf" : "sudoers: visudo -f /etc/sudoers.d/cavra";
        call.Printer.Line($"# {name}, {file}");
        foreach (var right in rights)
        {
            var state = right.IsAllowed switch { true => "already allowed", false => "MISSING", _ => "not checked" };
            call.Printer.Line($"# step {right.Step}{(right.IsRollback ? " (rollback)" : "")}: {state}");
            var lines = right.Lines(host);
            foreach (var line in lines) call.Printer.Line(line);
            if (lines.Count == 0)
                call.Printer.Line("# a sudoers rule cannot match this exact command; put it in a root-owned script and allow that script instead");
        }

        if (problem.Length > 0)
            call.Printer.Remark($"Could not log in to {name} from this machine, so nothing was checked and command paths may be missing: {problem}");
    }
}
