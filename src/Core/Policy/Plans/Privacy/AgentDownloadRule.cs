using Cavra.Actors.Hosts.Copying;
using Cavra.Actors.Policy.Kubernetes;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Plans.Privacy;

/// <summary>Keeps credential files from AI agents, because a download is not masked. Only the host or pod knows where a path leads.</summary>
internal static class AgentDownloadRule
{
    /// <summary>Refuses a path that names a credential file, and plans the checks for any other.</summary>
    public static void Apply(CompileRequest request, List<(PlannedStep Planned, RunbookStep Step)> steps, List<Refusal> problems)
    {
        var index = steps.FindIndex(entry => entry.Planned.Copy is { Upload: null, IsOutput: false, Export: null } or { IsFolder: true });
        if (!request.IsForAiAgent || index < 0)
            return;

        var step = steps[index].Planned;
        var copy = step.Copy!;
        var paths = copy.IsFolder ? ListObjects(request, step) : [copy.Path];
        if (paths.FirstOrDefault(new CredentialFileDetector(request.Policy.CredentialFiles).IsCredentialFile) is { } refused)
        {
            problems.Add(Refusal.Create(ApiError.PersonRequired, CredentialGuardScript.FormatRefusal(refused)));
            return;
        }

        ImmutableArray<string> patterns = [.. CredentialFileDetector.ShippedPatterns.Union(request.Policy.CredentialFiles, StringComparer.Ordinal)];
        var canReadUnasked = request.Environment != TargetEnvironment.Prod || request.Policy.ShouldAutoApproveReads(request.Profile);
        var guarded = step with
        {
            Copy = copy with { RefusedPaths = CredentialGuardScript.ToExpression(patterns) },
            Inspection = canReadUnasked && !copy.IsFolder ? CreateInspection(step, patterns) : null,
        };
        steps[index] = (guarded, steps[index].Step);
    }

    /// <summary>A command can save an object under another name, so the worker's check of its files is not enough.</summary>
    private static IEnumerable<string> ListObjects(CompileRequest request, PlannedStep step) => request.AnalyzeCommandAndRollback(step)
        .SelectMany(facts => facts.Commands).SelectMany(command => command.Arguments)
        .Where(word => !word.Text.Contains("file://", StringComparison.Ordinal) && !word.Text.Contains("fileb://", StringComparison.Ordinal))
        .Select(word => "/" + word.Text.Split('=')[^1].Split("://")[^1]);

    private static UnnumberedPreview CreateInspection(PlannedStep step, ImmutableArray<string> patterns)
    {
        ImmutableArray<FileSearch> searches = [new(step.Copy!.Path, IsRecursive: false, [], [])];
        return step is { Cluster: { } cluster, Copy.Pod: { } pod }
            ? new PodRead(cluster.DefaultNamespace, pod, searches).ToInspection()
            : new() { Command = new() { Argv = ["ls"] }, Searches = searches, CredentialFiles = patterns };
    }
}
