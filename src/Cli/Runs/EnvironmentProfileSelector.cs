using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>--environment</c>. The server selects the profile, unless it is too old to accept an environment.</summary>
internal static class EnvironmentProfileSelector
{
    private const string CriticalProfile = "prod-critical";

    internal static Option<string?> CreateOption(string defaultText)
    {
        var option = new Option<string?>("--environment", "-e")
        {
            Description = $"Environment to run in: dev, staging or prod (default: {defaultText})",
            HelpName = "ENV",
        };
        option.AcceptOnlyFromAmong("dev", "staging", "prod");
        return option;
    }

    /// <summary>Throws if the options contradict each other.</summary>
    internal static void Validate(string? profile, string? environment)
    {
        if (profile is not null && environment is not null && GetEnvironment(profile) != environment)
            throw new CliFailureException($"the profile {profile} is not for the {environment} environment. Specify either --profile or --env.", ExitCodes.Usage);
    }

    internal static string GetEnvironment(string profile) => profile.Split('-')[0];

    /// <summary>Formats the environment of a run, plan or investigation. Only <c>prod-critical</c> is worth naming.</summary>
    internal static string FormatEnvironment(string profile) => profile == CriticalProfile ? profile : GetEnvironment(profile);

    /// <summary>Returns whether the server rejected a field for its presence or absence, as a server of an earlier release does.</summary>
    internal static bool IsFieldRejected(CliFailureException error, string field) =>
        error.Code == ApiError.ValidationFailed && error.Details.Errors.GetValueOrDefault(field) is { Count: > 0 };

    /// <summary>Returns the profile that an environment stands for on a server of an earlier release.</summary>
    internal static async Task<string> SelectForOldServerAsync(ApiCommandContext call, string environment, string? runbook, string ticket) =>
        environment != "prod" ? GetStandardProfile(environment)
        : await SupportsSeveralEnvironmentsAsync(call, runbook, ticket) ? GetStandardProfile(environment)
        : CriticalProfile;

    internal static string GetStandardProfile(string environment) => environment == "dev" ? "dev-flex" : environment + "-standard";

    // The server gives a prod-only runbook the prod-critical profile. Ask it with a preview, which also finds the runbook for a ticket.
    private static async Task<bool> SupportsSeveralEnvironmentsAsync(ApiCommandContext call, string? runbook, string ticket)
    {
        try
        {
            await call.Client.Executions.Preview.PostAsync(new PreviewRequest { TicketId = ticket, RunbookId = runbook }, call.CancellationToken);
            return false;
        }
        catch (CliFailureException e) when (e.Code == ApiError.EnvironmentProfileNotDerivable || e.Code == ApiError.InputsInvalid)
        {
            // The server checks inputs only after it has derived a profile.
            return e.Code == ApiError.EnvironmentProfileNotDerivable;
        }
    }
}
