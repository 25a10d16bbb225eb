using Cavra.Actors.Policy.Rules;
using Microsoft.Extensions.Logging;

namespace Cavra.Actors.Silo.Policies;

/// <summary>Logs successful and failed reloads of the policy data.</summary>
internal static partial class PolicyReloadLogger
{
    public static Action<string?> CreateReloadCallback(ILoggerFactory loggers)
    {
        var logger = loggers.CreateLogger("Policy");
        return problem =>
        {
            if (problem is null) LogPolicyActivated(logger);
            else LogPolicyInvalid(logger, problem);
        };
    }

    /// <summary>Logs each condition in the active policy that can never be true.</summary>
    public static void LogWarnings(ILogger logger, PolicyData data, string source)
    {
        foreach (var warning in data.Warnings) LogImpossibleCondition(logger, source, warning.Line, warning.Path, warning.Message);
    }

    [LoggerMessage(2606, LogLevel.Warning, "{Source} is active but has an invalid condition on line {Line} ({Field}): {Problem}")]
    private static partial void LogImpossibleCondition(ILogger logger, string source, int line, string field, string problem);

    [LoggerMessage(2601, LogLevel.Information, "The policy changed; the new revision is active")]
    private static partial void LogPolicyActivated(ILogger logger);

    [LoggerMessage(2602, LogLevel.Error, "The updated policy is invalid; the last valid policy remains active: {Problem}")]
    private static partial void LogPolicyInvalid(ILogger logger, string problem);
}
