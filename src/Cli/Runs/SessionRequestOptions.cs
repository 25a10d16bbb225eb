using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;
using GeneratedTicket = Cavra.Actors.Sessions.GeneratedTicket;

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
        Description = "ID of the ticket that the run is for, such as INC-1. Reads and runs in dev need none, and neither do changes under the "
            + "team preset.",
        HelpName = "ID",
    };

    private readonly Option<string?> _profile = new("--profile", "-p")
    {
        Description = "Profile to use instead of the environment's own: dev-flex, staging-standard, prod-standard or prod-critical",
        HelpName = "PROFILE",
    };
    private readonly Option<string?> _environment = EnvironmentProfileSelector.CreateOption("dev, or else the only one that is possible");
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

    private readonly Option<string?> _reason = new("--reason") { Description = "Reason for the run, shown to approvers", HelpName = "TEXT" };
    private readonly Option<string?> _outcome = new("--expected-outcome") { Description = "Expected outcome, shown to approvers", HelpName = "TEXT" };
    private readonly Option<string?> _impact = new("--security-effect") { Description = "Security impact, shown to approvers", HelpName = "TEXT" };
    private readonly RunWindowOptions _window = new();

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
        foreach (var option in (Option[])[_mode, _input, _emergency, _reason, _outcome, _impact]) command.Add(option);
        SecretInputOptions.AddTo(command);
        _window.AddTo(command);
    }

    internal bool IsSingleApproval(ApiCommandContext call) => call.GetValue(_mode) is ApproveOnceMode;

    internal Task<SessionView> StartAsync(ApiCommandContext call, string idempotencyKey) => SendRequestAsync(call, async body =>
    {
        // Nobody may be watching when the run starts, so say now what would stop it.
        var plan = _window.IsSet(call) ? await SendPreviewAsync(call, body) : PreviewSheet.Empty;
        var run = await call.Client.Executions.PostAsync(
            body, new() { View = BriefResponseReader.GetCommandView(call), IdempotencyKey = idempotencyKey }, call.CancellationToken);
        foreach (var warning in plan.Warnings) call.Printer.PrintStatus("warning: " + warning);
        return run;
    });

    internal Task<PreviewSheet> PreviewAsync(ApiCommandContext call) => SendRequestAsync(call, body => SendPreviewAsync(call, body));

    private static Task<PreviewSheet> SendPreviewAsync(ApiCommandContext call, ExecutionRequest body)
    {
        var preview = new PreviewRequest();
        body.CopyTo(preview);
        return call.Client.Executions.Preview.PostAsync(preview, call.CancellationToken);
    }

    /// <summary>
    /// Sends the request. If only a ticket is specified, the server selects the runbook. Without an environment, the run uses dev, and
    /// only if that is impossible, the one environment that is left. On a terminal, the user is prompted for a missing ticket or inputs.
    /// </summary>
    /// <exception cref="CliFailureException">An input is not in <c>NAME=VALUE</c> format, or the server rejected the request.</exception>
    private async Task<T> SendRequestAsync<T>(ApiCommandContext call, Func<ExecutionRequest, Task<T>> send)
        where T : ApiModel
    {
        var request = EarlierRun is null ? ReadRequest(call) : await CopyRequestAsync(call, call.GetValue(EarlierRun));
        var inputs = await InputArgumentParser.ResolveInputsAsync(call, request.Runbook, call.GetValue(_input) ?? []);
        SetInputs(request, await SecretInputOptions.AddValuesAsync(call, request.Runbook, inputs));
        if (EarlierRun is not null || (call.GetValue(_profile) ?? call.GetValue(_environment)) is not null)
            return await SendAndCompleteAsync(call, send, request);
        try
        {
            var response = await SendAndCompleteAsync(call, send, request);
            // A preview reports its problems in a successful response.
            var isMisplaced = response is PreviewSheet preview && preview.Problems.Any(problem => DependsOnEnvironment(problem.Code));
            return (isMisplaced ? await TryInferEnvironmentAsync(call, send, request) : null) ?? response;
        }
        // The key may belong to an earlier call of this command, which had to infer the environment.
        catch (CliFailureException e) when (DependsOnEnvironment(e.Code) || e.Code == ApiError.IdempotencyKeyReused)
        {
            if (await TryInferEnvironmentAsync(call, send, request) is { } response) return response;
            if (!DependsOnEnvironment(e.Code)) throw;
            throw new CliFailureException($"{e.Message}\n  Without --env or --profile, runs use dev.") { Code = e.Code, Details = e.Details };
        }
    }

    /// <summary>Returns null if the server finds no single environment.</summary>
    private async Task<T?> TryInferEnvironmentAsync<T>(ApiCommandContext call, Func<ExecutionRequest, Task<T>> send, Request request)
        where T : ApiModel
    {
        try
        {
            return await SendAndCompleteAsync(call, send, request with { Ticket = call.GetValue(_ticket), Profile = null, InfersEnvironment = true });
        }
        catch (CliFailureException e) when (e.Code == ApiError.EnvironmentProfileNotDerivable)
        {
            return null;
        }
    }

    /// <summary>Sends a request, and repeats it with whatever the server says is missing. Each value is added at most once.</summary>
    private async Task<T> SendAndCompleteAsync<T>(ApiCommandContext call, Func<ExecutionRequest, Task<T>> send, Request request)
    {
        for (var hasPrompted = false; ;)
        {
            try
            {
                return await send(BuildBody(call, request));
            }
            catch (CliFailureException e) when (request.Ticket is null && e.Code == ApiError.TicketRequired)
            {
                request = request with { Ticket = await AskForTicketAsync(call, e.Details.Detail) };
            }
            catch (CliFailureException e)
                when (request is { Profile: null, InfersEnvironment: false } && e.Code == ApiError.EnvironmentProfileNotDerivable)
            {
                request = request with { Profile = DevFlex };
            }
            catch (CliFailureException e) when (call.IsInteractive && !hasPrompted && MissingInputPrompter.GetMissingInputs(e) is [_, ..] names)
            {
                hasPrompted = true;
                var answers = await MissingInputPrompter.AskAsync(call, request.Runbook, names);
                SetInputs(request, await InputArgumentParser.ResolveInputsAsync(call, request.Runbook, answers));
            }
        }
    }

    private static Task<string> AskForTicketAsync(ApiCommandContext call, string reason) =>
        call.IsInteractive
            ? TerminalPrompt.AskAsync(call.Context, "Ticket", call.CancellationToken)
            : throw new CliFailureException($"{ApiError.TicketRequired}: {reason}", ExitCodes.Usage) { Code = ApiError.TicketRequired };

    private static bool DependsOnEnvironment(string? code) => ApiError.IsAnyOf(
        code ?? "", ApiError.EnvironmentNotAllowed, ApiError.HostsInvalid, ApiError.KubeClusterInvalid, ApiError.DatabaseInvalid,
        ApiError.TargetInvalid,
        ApiError.CredentialScope);

    private Request ReadRequest(ApiCommandContext call)
    {
        var runbook = call.GetValue(_runbook) is { Length: > 0 } id ? id : null;
        var ticket = call.GetValue(_ticket);
        var profile = call.GetValue(_profile);
        var environment = call.GetValue(_environment);
        EnvironmentProfileSelector.Validate(profile, environment);
        if (runbook is null && ticket is null)
            throw new CliFailureException("specify a runbook, or use --ticket with a ticket ID that matches a runbook.", ExitCodes.Usage);
        if (runbook is not null && environment is null) profile ??= DevFlex;
        // Policies can test for this prefix.
        if ((profile ?? environment) is DevFlex or "dev") ticket ??= "ADHOC-" + Guid.NewGuid().ToString("N")[..8];
        return new(ticket, runbook, profile, call.GetValue(_mode), []) { Environment = environment };
    }

    private async Task<Request> CopyRequestAsync(ApiCommandContext call, long id)
    {
        var earlier = await call.Client.Executions[id].GetAsync(call.CancellationToken);
        // A schedule can limit its runs to read-only steps, and a copy of the run would lose that limit.
        if (earlier.Origin.Source == "schedule")
            throw new CliFailureException(
                $"run {id} was started by a schedule. To repeat it: {CliExecutable.Name} schedule run {earlier.Origin.Name}", ExitCodes.Usage);
        var ticket = earlier.TicketId;
        var request = new Request(
            call.GetValue(_ticket) ?? (GeneratedTicket.IsGenerated(ticket) ? null : ticket), earlier.RunbookId,
            earlier.EnvironmentProfile, call.GetValue(_mode) ?? ApprovalModeReader.GetModeToRepeat(earlier), []);
        foreach (var (name, value) in earlier.Inputs.Properties) request.Inputs[name] = value;
        return request;
    }

    private static void SetInputs(Request request, IReadOnlyDictionary<string, ApiValue> inputs)
    {
        foreach (var (name, value) in inputs) request.Inputs[name] = value;
    }

    private ExecutionRequest BuildBody(ApiCommandContext call, Request request)
    {
        var body = new ExecutionRequest { TicketId = request.Ticket, RunbookId = request.Runbook };
        if (request.Profile is not null) body.EnvironmentProfile = request.Profile;
        else if (request.Environment is not null) body.Environment = request.Environment;
        else if (request.InfersEnvironment) body.InferEnvironment = true;
        if (request.Mode is ApproveOnceMode) body.ApproveOnce = true;
        else body.ValidationMode = request.Mode;
        body.Emergency = call.GetValue(_emergency);
        body.Reason = call.GetValue(_reason);
        body.ExpectedOutcome = call.GetValue(_outcome);
        body.SecurityEffect = call.GetValue(_impact);
        _window.Apply(call, body);
        if (request.Inputs.Count > 0) body.Inputs = request.Inputs;
        return body;
    }

    private sealed record Request(string? Ticket, string? Runbook, string? Profile, string? Mode, OrderedDictionary<string, ApiValue> Inputs)
    {
        public string? Environment { get; init; }

        public bool InfersEnvironment { get; init; }
    }
}
