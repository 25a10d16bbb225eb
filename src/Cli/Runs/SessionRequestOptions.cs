using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runs;

/// <summary>The arguments and options shared by <c>cavra run start</c> and <c>cavra run preview</c>, and the request built from them.</summary>
internal sealed class SessionRequestOptions
{
    private const string DevFlex = "dev-flex";
    private const string ApproveOnceMode = "once";

    private readonly Argument<string?> _runbook = new("RUNBOOK")
    {
        Description = "Runbook ID. If you omit it, Cavra selects the runbook that matches the ticket.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string?> _ticket = new("--ticket", "-t")
    {
        Description = "ID of the ticket that the run is for, such as INC-1. With the dev-flex profile, you can omit this option, and Cavra generates "
            + "an ID that starts with ADHOC-.",
        HelpName = "ID",
    };

    private readonly Option<string?> _profile = new("--profile", "-p")
    {
        Description = "Profile that sets the environment and how strict the policy is: dev-flex, staging-standard, prod-standard or prod-critical. "
            + "The default is dev-flex. If you omit RUNBOOK, the profile is inferred from the runbook that Cavra selects.",
        HelpName = "PROFILE",
    };
    private readonly Option<string?> _mode = new("--mode", "-m")
    {
        Description = "Approval mode: per_step (before each step), per_phase (before the pre-checks, the main steps and the "
            + "post-checks), critical_only (before steps that are critical or not approved automatically), final_only (before critical steps and at "
            + "the end) or once (a single approval for all steps). By default, the policy sets the mode.",
        HelpName = "MODE",
    };

    private readonly Option<string?> _emergency = new("--emergency")
    {
        Description = "Treat the run as an emergency change, for the given reason (on-call engineers only). An emergency change skips approval, "
            + "triggers notifications and must be reviewed afterward.",
        HelpName = "REASON",
    };

    private readonly Option<string[]> _input = new("--input", "-i")
    {
        Description = "Value for a runbook input. Repeat the option for each input, or for each item of a list. Numbers, true and false are sent as "
            + "JSON values instead of strings. Use NAME=@PATH to read the value from a file, or NAME:=JSON to pass any JSON value.",
        AllowMultipleArgumentsPerToken = true,
        HelpName = "NAME=VALUE",
    };

    private readonly (Option<string?> Option, string Field)[] _justificationOptions =
    [
        (new("--reason") { Description = "Reason for the run, shown to approvers", HelpName = "TEXT" }, "reason"),
        (new("--expected-outcome") { Description = "Expected outcome, shown to approvers", HelpName = "TEXT" }, "expected_outcome"),
        (new("--security-effect") { Description = "Security impact, shown to approvers", HelpName = "TEXT" }, "security_effect"),
    ];

    internal SessionRequestOptions()
    {
        _profile.AcceptOnlyFromAmong("prod-critical", "prod-standard", "staging-standard", DevFlex);
        _mode.AcceptOnlyFromAmong("per_step", "per_phase", "critical_only", "final_only", ApproveOnceMode);
    }

    internal void AddToCommand(Command command)
    {
        command.Add(_runbook);
        command.Add(_ticket);
        command.Add(_profile);
        command.Add(_mode);
        command.Add(_input);
        command.Add(_emergency);
        foreach (var (option, _) in _justificationOptions) command.Add(option);
    }

    /// <summary>
    /// Sends the request. If only a ticket is specified, the server selects the runbook and infers the profile from it. If the runbook
    /// allows several environments, <c>dev-flex</c> is used.
    /// </summary>
    /// <exception cref="CliFailureException">An input is not in <c>NAME=VALUE</c> format, or the server rejected the request.</exception>
    internal async Task<JsonElement> SendRequestAsync(ApiCommandContext call, string path, string? idempotencyKey)
    {
        var writeBody = await CreateBodyWriterAsync(call);
        var profile = call.GetValue(_profile) ?? (call.GetValue(_runbook) is { Length: > 0 } ? DevFlex : null);
        try
        {
            return await call.Api.PostAsync(path, json => writeBody(json, profile), idempotencyKey, call.CancellationToken);
        }
        catch (CliFailureException e) when (profile is null && e.Code == ApiError.EnvironmentProfileNotDerivable)
        {
            return await call.Api.PostAsync(path, json => writeBody(json, DevFlex), idempotencyKey, call.CancellationToken);
        }
    }

    private async Task<Action<Utf8JsonWriter, string?>> CreateBodyWriterAsync(ApiCommandContext call)
    {
        var ticket = call.GetValue(_ticket) ?? GenerateAdHocTicketId(call);
        var inputs = await InputArgumentParser.ResolveInputsAsync(call, call.GetValue(_runbook), call.GetValue(_input) ?? []);
        foreach (var (name, _) in inputs.Where(i => SecretInputDetector.IsSecretLikeName(i.Name)))
            call.Printer.PrintStatus($"input '{name}': {SecretInputDetector.WarningMessage}.");
        return (json, profile) =>
        {
            json.WriteString("ticket_id", ticket);
            if (call.GetValue(_runbook) is { Length: > 0 } runbook) json.WriteString("runbook_id", runbook);
            if (profile is not null) json.WriteString("environment_profile", profile);
            if (call.GetValue(_mode) is ApproveOnceMode) json.WriteBoolean("approve_once", true);
            else if (call.GetValue(_mode) is { } mode) json.WriteString("validation_mode", mode);
            if (call.GetValue(_emergency) is { } emergency) json.WriteString("emergency", emergency);
            foreach (var (option, field) in _justificationOptions)
            {
                if (call.GetValue(option) is { } text) json.WriteString(field, text);
            }

            if (inputs.Count == 0) return;
            json.WriteStartObject("inputs");
            foreach (var (name, value) in inputs)
            {
                json.WritePropertyName(name);
                value.WriteTo(json);
            }
            json.WriteEndObject();
        };
    }

    // Generates a ticket ID for a development run. Runs in staging or production require a real ticket.
    private string GenerateAdHocTicketId(ApiCommandContext call)
    {
        if (call.GetValue(_profile) is not (null or DevFlex))
            throw new CliFailureException($"--ticket is required for {call.GetValue(_profile)}; it is optional only for {DevFlex}.", ExitCodes.Usage);
        if (call.GetValue(_runbook) is not { Length: > 0 })
            throw new CliFailureException("specify a runbook, or use --ticket with a ticket ID that matches a runbook.", ExitCodes.Usage);
        return "ADHOC-" + Guid.NewGuid().ToString("N")[..8];
    }
}
