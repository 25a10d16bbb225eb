using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>--environment</c> for commands that start runs, by converting the environment to a profile.</summary>
internal static class EnvironmentProfileSelector
{
    internal static Option<string?> CreateOption()
    {
        var option = new Option<string?>("--environment", "-e")
        {
            Description = "Environment to run in: dev, staging or prod. In prod, prod-only runbooks use the prod-critical profile, "
                + "and all others use prod-standard.",
            HelpName = "ENV",
        };
        option.AcceptOnlyFromAmong("dev", "staging", "prod");
        return option;
    }

    /// <summary>Returns the profile for the options, or null if neither was specified. Throws if they contradict each other.</summary>
    internal static async Task<string?> SelectAsync(ApiCommandContext call, string? profile, string? environment, string? runbook, string ticket)
    {
        if (profile is not null && environment is not null && !profile.StartsWith(environment + "-", StringComparison.Ordinal))
            throw new CliFailureException($"the profile {profile} is not for the {environment} environment. Specify either --profile or --env.", ExitCodes.Usage);
        return profile ?? environment switch
        {
            "dev" => "dev-flex",
            "staging" => "staging-standard",
            "prod" => await SupportsSeveralEnvironmentsAsync(call, runbook, ticket) ? "prod-standard" : "prod-critical",
            _ => null,
        };
    }

    // The server gives a prod-only runbook the prod-critical profile. Ask it with a preview, which also finds the runbook for a ticket.
    private static async Task<bool> SupportsSeveralEnvironmentsAsync(ApiCommandContext call, string? runbook, string ticket)
    {
        try
        {
            await call.Api.PostAsync("/api/v1/executions/preview", json =>
            {
                json.WriteString("ticket_id", ticket);
                if (runbook is not null) json.WriteString("runbook_id", runbook);
            }, null, call.CancellationToken);
            return false;
        }
        catch (CliFailureException e) when (e.Code == ApiError.EnvironmentProfileNotDerivable || e.Code == ApiError.InputsInvalid)
        {
            // The server checks inputs only after it has derived a profile.
            return e.Code == ApiError.EnvironmentProfileNotDerivable;
        }
    }
}
