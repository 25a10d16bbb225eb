using System.CommandLine;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>--environment</c>. The server selects the profile.</summary>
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

    internal static string GetStandardProfile(string environment) => environment == "dev" ? "dev-flex" : environment + "-standard";
}
