using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Http;

/// <summary>Sends one HTTP request. The response status determines success, and <c>expect</c> is matched against the response body.</summary>
public sealed class HttpConnector : UrlRequestConnector
{
    /// <inheritdoc/>
    public override string Name => "http";

    /// <inheritdoc/>
    protected override int UrlArgumentIndex => 1;

    /// <summary>
    /// Resolves an unknown outcome where possible. A read-only request simply failed, and a request that never left the worker did not run.
    /// </summary>
    public override ConnectorFailure? ClassifyFailure(ConnectorCall call, ConnectorExitResult exit) => base.ClassifyFailure(call, exit) switch
    {
        { Outcome: StepOutcome.Unknown }
            when exit.ConnectError is { } reason && HttpStepRequest.Parse(call.Command.Argv, out _) is { IsReadOnly: false } =>
            new(
                StepOutcome.NotRun,
                exit.StopCause == StepStopCause.Request ? StepReason.Cancelled : StepReason.Unreachable,
                $"{reason}; the request was not sent"),
        { Outcome: StepOutcome.Unknown } unknown when HttpStepRequest.Parse(call.Command.Argv, out _) is { IsReadOnly: true } =>
            new(StepOutcome.Failed, unknown.Reason, exit.LastOutputLine ?? "no response was received"),
        var other => other,
    };

    /// <inheritdoc/>
    public override StepCommand ToPolicyCommand(StepCommand command)
    {
        if (HttpStepRequest.Parse(command.Argv, out _) is not { } call)
            return command;
        ImmutableArray<string> body = call.JsonBody is { } json ? ["--data", json] : [];
        // Many servers honor method override headers, so a GET with such a header is not read-only.
        var method =
            call.Headers.Where(h => h.Name.Replace('_', '-').ToUpperInvariant() is "X-HTTP-METHOD-OVERRIDE" or "X-HTTP-METHOD" or "X-METHOD-OVERRIDE")
                .Select(h => h.Value.ToUpperInvariant()).FirstOrDefault(m => call.IsReadOnly && m is not ("GET" or "HEAD")) ?? call.Method;
        return new StepCommand { Argv = ["curl", "--request", method, .. body, call.Url.OriginalString] };
    }

    /// <inheritdoc/>
    public override ImmutableArray<string> GetNetworkDestinations(StepCommand command) => HttpStepRequest.Parse(command.Argv, out _) is { } call
        ? [string.Create(CultureInfo.InvariantCulture, $"{call.Url.Host}:{call.Url.Port}")]
        : [];

    /// <inheritdoc/>
    public override string? ValidateCommand(StepCommand command) => HttpStepRequest.Parse(command.Argv, out var problem) is null ? problem : null;

    /// <inheritdoc/>
    internal override IEnumerable<(string Field, string Message)> ValidateStep(RunbookStep step)
    {
        if (CommandUrlValidator.ValidateUrlHosts(step) is { } hostError)
            yield return ("command", hostError);
        if (step.Command.Shell)
            yield return ("command", "With connector: http, the command must be a list: a method, a URL and headers.");
        // A command that contains templates is validated during planning, after inputs are substituted.
        else if (!step.Command.Argv.Any(InputTemplateParser.HasTemplate) && ValidateCommand(step.Command) is { } problem)
            yield return ("command", problem);
        else if (step.Command.Argv is [_, var address, ..]
            && InputTemplateParser.Parse(address) is [TemplatePart.InputReference or TemplatePart.UnknownTemplate, ..])
            yield return ("command", "The URL must start with literal text, such as https://{{inputs.host}}/health.");
    }
}
