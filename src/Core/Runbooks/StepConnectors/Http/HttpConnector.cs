using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.StepConnectors.Http;

/// <summary>Sends one HTTP request. The response status determines success, and <c>expect</c> is matched against the response body.</summary>
public sealed class HttpConnector : ServiceConnector
{
    /// <inheritdoc/>
    public override string Name => "http";

    /// <inheritdoc/>
    protected override int AddressAt => 1;

    /// <inheritdoc/>
    protected override ImmutableArray<string> NewOptions => [AuthorityOption, HttpCall.HeaderOption];

    /// <summary>
    /// Resolves an unknown outcome where possible. A read-only request simply failed, and a request that never left the worker did not run.
    /// </summary>
    public override ConnectorFailure? Failure(ConnectorCall call, ConnectorEnd end) => base.Failure(call, end) switch
    {
        { Outcome: StepOutcome.Unknown } when end.Unreached is { } why && HttpCall.Read(call.Command.Argv, out _) is { OnlyReads: false } =>
            new(
                StepOutcome.NotRun,
                end.EndedBy == StepStop.Request ? StepReason.Cancelled : StepReason.Unreachable,
                $"{why}; the request was not sent"),
        { Outcome: StepOutcome.Unknown } unknown when HttpCall.Read(call.Command.Argv, out _) is { OnlyReads: true } =>
            new(StepOutcome.Failed, unknown.Reason, end.LastWords ?? "no response was received"),
        var other => other,
    };

    /// <inheritdoc/>
    public override StepCommand Judged(StepCommand command)
    {
        if (HttpCall.Read(command.Argv, out _) is not { } call)
            return command;
        ImmutableArray<string> body = call.Json is { } json ? ["--data", json] : [];
        // Many servers honor method override headers, so a GET with such a header is not read-only.
        var method = call.Headers.Where(h => h.Name.Replace('_', '-').ToUpperInvariant() is "X-HTTP-METHOD-OVERRIDE" or "X-HTTP-METHOD" or "X-METHOD-OVERRIDE")
            .Select(h => h.Value.ToUpperInvariant()).FirstOrDefault(m => call.OnlyReads && m is not ("GET" or "HEAD")) ?? call.Method;
        return new StepCommand { Argv = ["curl", "--request", method, .. body, call.Address.OriginalString] };
    }

    /// <inheritdoc/>
    public override ImmutableArray<string> Reaches(StepCommand command) => HttpCall.Read(command.Argv, out _) is { } call
        ? [string.Create(CultureInfo.InvariantCulture, $"{call.Address.Host}:{call.Address.Port}")]
        : [];

    /// <inheritdoc/>
    public override string? CommandProblem(StepCommand command) => HttpCall.Read(command.Argv, out var problem) is null ? problem : null;

    /// <inheritdoc/>
    internal override IEnumerable<(string Field, string Message)> Problems(RunbookStep step)
    {
        if (AddressText.HostProblem(step) is { } host)
            yield return ("command", host);
        if (step.Command.Shell)
            yield return ("command", "With connector: http, the command must be a list: a method, a URL and headers.");
        // A command that contains templates is validated during planning, after inputs are substituted.
        else if (!step.Command.Argv.Any(InputTemplate.HasTemplate) && CommandProblem(step.Command) is { } problem)
            yield return ("command", problem);
        else if (step.Command.Argv is [_, var address, ..] && InputTemplate.Parse(address) is [TemplatePart.Input or TemplatePart.Unknown, ..])
            yield return ("command", "The URL must start with literal text, such as https://{{inputs.host}}/health.");
    }
}
