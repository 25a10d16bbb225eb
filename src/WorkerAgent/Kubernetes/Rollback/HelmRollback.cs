using System.Text.RegularExpressions;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Preview;
using Cavra.Actors.WorkerAgent.Kubernetes.Secrets;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

/// <summary>The call of <c>helm rollback</c> that undoes the typed upgrades and rollbacks of one release.</summary>
/// <param name="Revisions">The undone revisions, as in <see cref="ObjectChange.HelmRevision"/>.</param>
/// <param name="Release">The release as <c>NAMESPACE/NAME</c>.</param>
/// <param name="Notes">The lines for approvers below the command.</param>
internal sealed record HelmRollback(string Command, ImmutableArray<string> Revisions, string Release, string Notes)
{
    /// <summary>Returns the rollback as it must run after its dry run. Approvers see the option, and what it overwrites.</summary>
    internal HelmRollback ForceIfNeeded(IEnumerable<FieldConflict> conflicts) =>
        conflicts.Any(conflict => conflict.Release == Release) ? this with { Command = Command + " --force-conflicts" } : this;

    /// <summary>Returns a rollback for each release that has an earlier revision. A first installation is undone object by object.</summary>
    /// <exception cref="KubernetesRefusalException">The revisions cannot be read.</exception>
    internal static async Task<List<HelmRollback>> FindAllAsync(
        IEnumerable<ObjectChange> changes, KubernetesApiClient client, CancellationToken cancellationToken)
    {
        var rollbacks = new List<HelmRollback>();
        var revisions = changes.Select(change => change.HelmRevision).OfType<string>().Distinct(StringComparer.Ordinal)
            .Select(path => RevisionRegex.Match(path)).Where(match => match.Success);
        foreach (var release in revisions.GroupBy(match => (Namespace: match.Groups["namespace"].Value, Name: match.Groups["name"].Value)))
        {
            if (await FindAsync(release.Key.Namespace, release.Key.Name, [.. release], client, cancellationToken) is { } rollback)
                rollbacks.Add(rollback);
        }

        return rollbacks;
    }

    private static async Task<HelmRollback?> FindAsync(
        string space, string name, List<Match> undone, KubernetesApiClient client, CancellationToken cancellationToken)
    {
        var response = await client.GetAsync($"/api/v1/namespaces/{space}/secrets?labelSelector=owner%3Dhelm%2Cname%3D{name}", cancellationToken);
        if (!response.IsSuccess || response.ParseObject() is not { } list)
            throw new KubernetesRefusalException($"cannot read the history of the Helm release {name}: {response.GetErrorMessage()}");
        var numbers = undone.ConvertAll(match => ParseNumber(match.Groups["number"].Value));
        var history = list.EnumerateObjects()
            .Select(secret => (Secret: secret, Number: HelmReleaseReader.ReadNumber(secret)))
            .OrderBy(revision => revision.Number).ToList();
        var (earlier, number) = history.FindLast(revision =>
            revision.Number < numbers.Min() && revision.Secret.FindText("metadata", "labels", "status") is "deployed" or "superseded");
        if (earlier is null)
            return null;

        var command = FormattableString.Invariant($"helm rollback {name} {number} --namespace {space}");
        var hooks = string.Join(", ", HelmReleaseReader.ListRollbackHooks(earlier)).ReplaceLineEndings(" ");
        var notes = $"  ({(hooks.Length == 0 ? "it has no hooks" : $"it runs these hooks: {hooks}")})\n";
        if (history[^1].Number > numbers.Max())
            notes += "Warning: the release has a later revision, which this also takes back.\n";
        return new(command, [.. undone.Select(match => match.Value)], $"{space}/{name}", notes);
    }

    private static int ParseNumber(string? text) => int.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : 0;

    /// <summary>The names become words of a command, so only harmless characters match.</summary>
    private static BoundedRegex RevisionRegex => field ??= new(
        @"\A/api/v1/namespaces/(?<namespace>[a-z0-9][a-z0-9-]*)/secrets/"
        + @"sh\.helm\.release\.v1\.(?<name>[a-z0-9][a-z0-9.-]*)\.v(?<number>[0-9]{1,9})\z",
        RegexOptions.ExplicitCapture);
}
