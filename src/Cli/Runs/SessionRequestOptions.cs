using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runs;

/// <summary>The arguments and options shared by <c>cavra run start</c>, <c>preview</c> and <c>rerun</c>, and the request built from them.</summary>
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
        Description = "Profile that determines the environment and policy strictness: dev-flex, staging-standard, prod-standard or prod-critical. "
            + "The default is dev-flex. If you omit RUNBOOK, the profile is inferred from the runbook that Cavra selects.",
        HelpName = "PROFILE",
    };
    private readonly Option<string?> _environment = EnvironmentProfileSelector.CreateOption();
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

    /// <summary>For a rerun, the argument that names the run to copy. It replaces the runbook, profile and environment.</summary>
    internal RunIdArgument? EarlierRun { get; init; }

    internal void AddToCommand(Command command)
    {
        command.Add(EarlierRun ?? (Argument)_runbook);
        command.Add(_ticket);
        if (EarlierRun is null)
        {
            command.Add(_environment);
            command.Add(_profile);
        }
        else
        {
            _ticket.Description = "Ticket for the new run (default: the earlier run's ticket)";
        }
        command.Add(_mode);
        command.Add(_input);
        command.Add(_emergency);
        foreach (var (option, _) in _justificationOptions) command.Add(option);
    }

    internal bool IsSingleApproval(ApiCommandContext call) => call.GetValue(_mode) is ApproveOnceMode;

    /// <summary>
    /// Sends the request. If only a ticket is specified, the server selects the runbook and infers the profile from it. If the runbook
    /// allows several environments, <c>dev-flex</c> is used. On a terminal, the user is prompted for missing inputs.
    /// </summary>
    /// <exception cref="CliFailureException">An input is not in <c>NAME=VALUE</c> format, or the server rejected the request.</exception>
    internal async Task<JsonElement> SendRequestAsync(ApiCommandContext call, string path, string? idempotencyKey)
    {
        var request = EarlierRun is null ? await ReadRequestAsync(call) : await CopyRequestAsync(call, call.GetValue(EarlierRun));
        await SetInputsAsync(call, request, call.GetValue(_input) ?? []);
        for (var hasPrompted = false; ;)
        {
            try
            {
                return await call.Api.PostAsync(path, json => WriteBody(call, request, json), idempotencyKey, call.CancellationToken);
            }
            catch (CliFailureException e) when (request.Profile is null && e.Code == ApiError.EnvironmentProfileNotDerivable)
            {
                request = request with { Profile = DevFlex };
            }
            catch (CliFailureException e) when (call.IsInteractive && !hasPrompted && MissingInputPrompter.GetMissingInputs(e) is [_, ..] names)
            {
                hasPrompted = true;
                await SetInputsAsync(call, request, await MissingInputPrompter.AskAsync(call, request.Runbook, names));
            }
            catch (CliFailureException e) when (request.Profile is DevFlex && IsEnvironmentOmitted(call) && DependsOnEnvironment(e))
            {
                throw new CliFailureException(
                    $"{e.Message}\n  Runs use dev by default. To run elsewhere, add --env staging, --env prod or --profile PROFILE.")
                { Code = e.Code, Problem = e.Problem };
            }
        }
    }

    private bool IsEnvironmentOmitted(ApiCommandContext call) =>
        EarlierRun is null && (call.GetValue(_profile) ?? call.GetValue(_environment)) is null;

    private static bool DependsOnEnvironment(CliFailureException error) => ApiError.IsAnyOf(
        error.Code ?? "", ApiError.EnvironmentNotAllowed, ApiError.HostsInvalid, ApiError.KubeClusterInvalid, ApiError.CredentialScope);

    private async Task<Request> ReadRequestAsync(ApiCommandContext call)
    {
        var runbook = call.GetValue(_runbook) is { Length: > 0 } id ? id : null;
        var ticket = call.GetValue(_ticket) ?? await GenerateOrAskTicketAsync(call, runbook);
        var profile = await EnvironmentProfileSelector.SelectAsync(call, call.GetValue(_profile), call.GetValue(_environment), runbook, ticket);
        return new(ticket, runbook, profile ?? (runbook is null ? null : DevFlex), call.GetValue(_mode), []);
    }

    private async Task<Request> CopyRequestAsync(ApiCommandContext call, long id)
    {
        var earlier = await call.Api.GetAsync(RunCommands.GetSessionPath(id), call.CancellationToken);
        // A schedule can limit its runs to read-only steps, and a copy of the run would lose that limit.
        if (earlier.GetText("origin.source") == "schedule")
            throw new CliFailureException(
                $"run {id} was started by a schedule. To repeat it: {CliExecutable.Name} schedule run {earlier.GetText("origin.name")}", ExitCodes.Usage);
        var request = new Request(
            call.GetValue(_ticket) ?? earlier.GetText("ticket_id"), earlier.GetText("runbook_id"), earlier.GetText("environment_profile"),
            call.GetValue(_mode) ?? earlier.GetText("validation_mode"), []);
        if (earlier.GetByPath("inputs") is { ValueKind: JsonValueKind.Object } inputs)
        {
            foreach (var input in inputs.EnumerateObject()) request.Inputs[input.Name] = input.Value;
        }
        return request;
    }

    private static async Task SetInputsAsync(ApiCommandContext call, Request request, IReadOnlyList<string> arguments)
    {
        foreach (var (name, value) in await InputArgumentParser.ResolveInputsAsync(call, request.Runbook, arguments))
        {
            if (SecretInputDetector.IsSecretLikeName(name)) call.Printer.PrintStatus($"input '{name}': {SecretInputDetector.WarningMessage}.");
            request.Inputs[name] = value;
        }
    }

    private void WriteBody(ApiCommandContext call, Request request, Utf8JsonWriter json)
    {
        json.WriteString("ticket_id", request.Ticket);
        if (request.Runbook is not null) json.WriteString("runbook_id", request.Runbook);
        if (request.Profile is not null) json.WriteString("environment_profile", request.Profile);
        if (request.Mode is ApproveOnceMode) json.WriteBoolean("approve_once", true);
        else if (request.Mode is not null) json.WriteString("validation_mode", request.Mode);
        if (call.GetValue(_emergency) is { } emergency) json.WriteString("emergency", emergency);
        foreach (var (option, field) in _justificationOptions)
        {
            if (call.GetValue(option) is { } text) json.WriteString(field, text);
        }

        if (request.Inputs.Count == 0) return;
        json.WriteStartObject("inputs");
        foreach (var (name, value) in request.Inputs)
        {
            json.WritePropertyName(name);
            value.WriteTo(json);
        }
        json.WriteEndObject();
    }

    // Generates a ticket ID for a development run. Runs in staging or production require a real ticket.
    private async Task<string> GenerateOrAskTicketAsync(ApiCommandContext call, string? runbook)
    {
        if ((call.GetValue(_profile) ?? call.GetValue(_environment)) is not (null or DevFlex or "dev") and var target)
            return await call.AskOrFailAsync("Ticket", $"--ticket is required for {target}; it is optional only in dev.");
        if (runbook is null)
            throw new CliFailureException("specify a runbook, or use --ticket with a ticket ID that matches a runbook.", ExitCodes.Usage);
        return "ADHOC-" + Guid.NewGuid().ToString("N")[..8];
    }

    private sealed record Request(string Ticket, string? Runbook, string? Profile, string? Mode, OrderedDictionary<string, JsonElement> Inputs);
}
