using System.CommandLine;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cavra.Actors.Assurance;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;

namespace Cavra.Actors.Cli.Assurance;

/// <summary>
/// Implements <c>cavra saas</c>, which builds the public SaaS contract locally and prints it as JSON. It makes no network requests.
/// </summary>
internal static class SaasCommands
{
    internal static Command Create(CliContext context)
    {
        var contract = new Command("contract", "Print the public API contract of a hosted (SaaS) Cavra service as JSON");
        contract.SetAction(_ => PrintContractJson(context, SaasContractBuilder.BuildContractDescription));
        return new Command(
            "saas",
            "Print sample messages for the SaaS API\n"
                + "These commands print JSON documents that follow the API contract of a hosted (SaaS) Cavra service. They do not connect "
                + "to a server.")
        {
            contract,
            CreateAutomationCommand(context),
            CreateHandoffCommand(context),
        };
    }

    private static Command CreateHandoffCommand(CliContext context)
    {
        var fields = new ContractFieldBinder();
        var command = new Command(
            "worker-handoff",
            "Print a sample API request and response for delegating recurring checks to a hosted (SaaS) Cavra service\n"
                + "Nothing is sent. Each option sets a field of the JSON request.")
        {
            fields.TenantArgument,
            fields.AddStringOption("--requested-by", "requested_by"),
            fields.AddStringOption("--deployment-environment", "deployment_environment"),
            fields.AddStringOption("--worker-mode", "worker_mode", string.Join("|", SaasHandoffRequest.Modes)),
            fields.AddStringListOption("--required-check", "required_checks"),
            fields.AddStringListOption("--worker-target", "worker_targets"),
            fields.AddStringOption("--handoff-status", "handoff_status", string.Join("|", SaasHandoffRequest.Statuses)),
            fields.AddStringOption("--scheduler-ref", "scheduler_ref"),
            fields.AddStringOption("--evidence-sink-ref", "evidence_sink_ref"),
            fields.AddStringOption("--retry-policy-ref", "retry_policy_ref"),
            fields.AddStringOption("--worker-owner", "worker_owner"),
            fields.AddStringListOption("--blocker", "blockers"),
        };
        command.SetAction(parsed => PrintContractJson(
            context, () => SaasContractBuilder.BuildWorkerHandoff(SaasHandoffRequest.FromFields(fields.ReadFields(parsed)), CreateCorrelationId())));
        return command;
    }

    private static Command CreateAutomationCommand(CliContext context)
    {
        var fields = new ContractFieldBinder();
        var command = new Command(
            "operating-automation",
            "Print a sample API request and response for automating operations in a hosted (SaaS) Cavra service\n"
                + "Nothing is sent. Each option sets a field of the JSON request.")
        {
            fields.TenantArgument,
            fields.AddStringOption("--requested-by", "requested_by"),
            fields.AddStringOption("--automation-scope", "automation_scope"),
            fields.AddStringOption("--automation-cadence", "automation_cadence"),
            fields.AddStringListOption("--required-check", "required_checks"),
            fields.AddStringListOption("--blocker", "blockers"),
        };
        foreach (var status in SaasAutomationRequest.StatusFields)
            command.Add(fields.AddStringOption("--" + status.Replace('_', '-'), status, string.Join("|", SaasAutomationRequest.StatusValues)));
        command.SetAction(parsed => PrintContractJson(context,
            () => SaasContractBuilder.BuildOperatingAutomation(SaasAutomationRequest.FromFields(fields.ReadFields(parsed)), CreateCorrelationId())));
        return command;
    }

    private static int PrintContractJson(CliContext context, Func<JsonObject> buildJson)
    {
        try
        {
            new CliOutputPrinter(context, isJson: true).PrintJson(ApiValue.Parse(buildJson().ToJsonString()));
            return ExitCodes.Ok;
        }
        catch (ContractViolationException e)
        {
            throw new CliFailureException(e.Message);
        }
    }

    private static string CreateCorrelationId() => SaasContractBuilder.CreateCorrelationId(RandomNumberGenerator.GetBytes(6));

    /// <summary>
    /// Maps command-line options to fields of the contract's request body. Unspecified options are omitted, so that the contract's defaults
    /// apply.
    /// </summary>
    private sealed class ContractFieldBinder
    {
        private readonly List<(string Name, Func<ParseResult, JsonNode?> Read)> _fields = [];

        internal Argument<string> TenantArgument { get; } = new("TENANT_ID") { Description = "Tenant ID" };

        internal Option<string?> AddStringOption(string optionName, string field, string help = "TEXT")
        {
            var created = new Option<string?>(optionName) { Description = $"Value of the {field} field", HelpName = help };
            _fields.Add((field, parsed => parsed.GetValue(created) is { } text ? JsonValue.Create(text) : null));
            return created;
        }

        internal Option<string[]> AddStringListOption(string optionName, string field)
        {
            var created = new Option<string[]>(optionName) { Description = $"Item to add to the {field} list (repeatable)", HelpName = "TEXT" };
            _fields.Add(
                (field, parsed =>
                    parsed.GetValue(created) is { Length: > 0 } texts ? new JsonArray([.. texts.Select(t => (JsonNode)JsonValue.Create(t))]) : null
                )
            );
            return created;
        }

        /// <summary>Builds the request fields from the parsed options.</summary>
        /// <exception cref="ContractViolationException">A value looks like a secret.</exception>
        internal PublicFieldReader ReadFields(ParseResult parsed)
        {
            var body = new JsonObject { ["tenant_id"] = parsed.GetValue(TenantArgument) };
            foreach (var (name, read) in _fields)
            {
                if (read(parsed) is { } value) body[name] = value;
            }

            using var document = JsonDocument.Parse(body.ToJsonString());
            var root = document.RootElement.Clone();
            return SensitiveDataGuard.FindViolationInBody(root, "tenant_id", "requested_by") is { } sensitive
                ? throw new ContractViolationException(sensitive)
                : new PublicFieldReader(root);
        }
    }
}
