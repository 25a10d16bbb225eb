using System.CommandLine;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cavra.Actors.Assurance;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Assurance;

/// <summary>
/// Implements <c>cavra saas</c>, which builds the public SaaS contract locally and prints it as JSON. It makes no network requests.
/// </summary>
internal static class SaasCommands
{
    internal static Command Create(CliContext context)
    {
        var contract = new Command("contract", "Print the public API contract for the SaaS service");
        contract.SetAction(_ => Print(context, SaasContract.Description));
        return new Command("saas", "Print SaaS contract requests and responses")
        {
            contract,
            Automation(context),
            Handoff(context),
        };
    }

    private static Command Handoff(CliContext context)
    {
        var fields = new Fields();
        var command = new Command("worker-handoff", "Print the request and response for handing workers over to the SaaS service")
        {
            fields.Tenant,
            fields.Text("--requested-by", "requested_by"),
            fields.Text("--deployment-environment", "deployment_environment"),
            fields.Text("--worker-mode", "worker_mode", string.Join("|", SaasHandoff.Modes)),
            fields.Texts("--required-check", "required_checks"),
            fields.Texts("--worker-target", "worker_targets"),
            fields.Text("--handoff-status", "handoff_status", string.Join("|", SaasHandoff.Statuses)),
            fields.Text("--scheduler-ref", "scheduler_ref"),
            fields.Text("--evidence-sink-ref", "evidence_sink_ref"),
            fields.Text("--retry-policy-ref", "retry_policy_ref"),
            fields.Text("--worker-owner", "worker_owner"),
            fields.Texts("--blocker", "blockers"),
        };
        command.SetAction(parsed => Print(context, () => SaasContract.WorkerHandoff(SaasHandoff.Read(fields.Read(parsed)), NewId())));
        return command;
    }

    private static Command Automation(CliContext context)
    {
        var fields = new Fields();
        var command = new Command("operating-automation", "Print the request and response for automating SaaS operations")
        {
            fields.Tenant,
            fields.Text("--requested-by", "requested_by"),
            fields.Text("--automation-scope", "automation_scope"),
            fields.Text("--automation-cadence", "automation_cadence"),
            fields.Texts("--required-check", "required_checks"),
            fields.Texts("--blocker", "blockers"),
        };
        foreach (var status in SaasAutomation.StatusFields)
            command.Add(fields.Text("--" + status.Replace('_', '-'), status, string.Join("|", SaasAutomation.StatusWords)));
        command.SetAction(parsed => Print(context, () => SaasContract.OperatingAutomation(SaasAutomation.Read(fields.Read(parsed)), NewId())));
        return command;
    }

    private static int Print(CliContext context, Func<JsonObject> make)
    {
        try
        {
            using var document = JsonDocument.Parse(make().ToJsonString());
            new Printer(context, json: true).Document(document.RootElement);
            return ExitCodes.Ok;
        }
        catch (ContractViolationException e)
        {
            throw new CliFailureException(e.Message);
        }
    }

    private static string NewId() => SaasContract.CorrelationId(RandomNumberGenerator.GetBytes(6));

    /// <summary>
    /// Maps command-line options to fields of the contract's request body. Unspecified options are omitted, so that the contract's defaults
    /// apply.
    /// </summary>
    private sealed class Fields
    {
        private readonly List<(string Name, Func<ParseResult, JsonNode?> Read)> _fields = [];

        internal Argument<string> Tenant { get; } = new("TENANT_ID") { Description = "Tenant ID" };

        internal Option<string?> Text(string option, string field, string help = "TEXT")
        {
            var made = new Option<string?>(option) { Description = $"Value of the {field} field", HelpName = help };
            _fields.Add((field, parsed => parsed.GetValue(made) is { } text ? JsonValue.Create(text) : null));
            return made;
        }

        internal Option<string[]> Texts(string option, string field)
        {
            var made = new Option<string[]>(option) { Description = $"Item to add to the {field} list (repeatable)", HelpName = "TEXT" };
            _fields.Add(
                (field, parsed =>
                    parsed.GetValue(made) is { Length: > 0 } texts ? new JsonArray([.. texts.Select(t => (JsonNode)JsonValue.Create(t))]) : null
                )
            );
            return made;
        }

        /// <summary>Builds the request fields from the parsed options.</summary>
        /// <exception cref="ContractViolationException">A value looks like a secret.</exception>
        internal PublicFields Read(ParseResult parsed)
        {
            var body = new JsonObject { ["tenant_id"] = parsed.GetValue(Tenant) };
            foreach (var (name, read) in _fields)
            {
                if (read(parsed) is { } value) body[name] = value;
            }

            using var document = JsonDocument.Parse(body.ToJsonString());
            var root = document.RootElement.Clone();
            return PublicScreen.Body(root, "tenant_id", "requested_by") is { } sensitive
                ? throw new ContractViolationException(sensitive)
                : new PublicFields(root);
        }
    }
}
