using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Views;

/// <summary>Finds the steps whose command or diff may have lines of a private file. A file is public only if its host says so.</summary>
internal static class PrivateEditFinder
{
    /// <summary>Includes the previews of those steps, which a request for another step of their group shows too.</summary>
    public static IEnumerable<int> ListSteps(Session session)
    {
        var edits = session.Plan.Steps.Select(step => PreviewFold.WithEstimate(session, step))
            .Where(step => HostContentDetector.MayShowContent(step) && !IsReportedPublic(session, step))
            .ToList();
        var previewIds = edits.Select(step => step.Preview?.PreviewStepId).OfType<string>().ToHashSet(StringComparer.Ordinal);
        var previews = session.Plan.Steps.Where(step => step.StepId is { } id && previewIds.Contains(id));
        return previews.Concat(edits).Select(step => step.Number);
    }

    private static bool IsReportedPublic(Session session, PlannedStep step) =>
        PreviewFold.FindProgress(session, step) is { } preview
        && session.Plan.Steps[step.Number - 1].HostNames.All(host => preview.Hosts.GetValueOrDefault(host) is { HasOnlyPublicFiles: true });
}
