using Cavra.Actors.CommandAnalysis.Reading;

namespace Cavra.Actors.CommandAnalysis.Kubernetes;

/// <summary>Recognizes forms of kubectl and oc commands that policy treats specially.</summary>
internal static class KubectlArguments
{
    /// <summary>The name under which an allow list entry allows starting a CronJob now, without allowing every use of <c>create</c>.</summary>
    public const string CreateJobSubcommand = "create-job-from-cronjob";

    private static readonly ReadOnlyCommandSyntax CreateJobSyntax = new(
        "=no --namespace= --context= --cluster= --kubeconfig= --request-timeout= --output= --from=", "create job *", Requires: "--from");

    /// <summary>Returns whether an operand selects Secrets, as in <c>secrets</c>, <c>secret/db</c> or <c>pods,secrets.v1</c>.</summary>
    public static bool NamesSecrets(ShellWord operand) => operand.Dynamic
        ? operand.Text.Split('/')[0].Contains("secret", StringComparison.OrdinalIgnoreCase)
        : operand.Text.Split('/')[0].Split(',').Any(type => type.Trim().Split('.')[0].ToLowerInvariant() is "secret" or "secrets");

    /// <summary>Returns whether the command creates a Job from a CronJob. kubectl accepts no other source, image or command with it.</summary>
    public static bool IsCreateJobFromCronJob(IReadOnlyList<ShellWord> arguments) =>
        CreateJobSyntax.MatchArguments(arguments, out var parsed) == ReadOnlyMatchResult.ReadOnly && !parsed.HasEndMarker
        && parsed.GetOptionValues("--from").All(source => source.Text?.Contains('/', StringComparison.Ordinal) == true);
}
