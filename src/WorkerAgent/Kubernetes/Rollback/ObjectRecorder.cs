using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Kubernetes.Api;
using Cavra.Actors.WorkerAgent.Kubernetes.Preview;
using Cavra.Actors.WorkerAgent.Undo;

namespace Cavra.Actors.WorkerAgent.Kubernetes.Rollback;

/// <summary>Stores a step's changes on the server. For an offered undo, it also notes which Helm revision has made each one.</summary>
/// <param name="findings">Null for <c>rollback: auto</c>.</param>
internal sealed class ObjectRecorder(SavedObjectClient saved, FindingsCollector? findings)
{
    private string? _helmRevision;

    /// <summary>Whether Helm has sent the current request.</summary>
    internal bool IsFromHelm { get; set; }

    internal async Task<long> AddAsync(ObjectChange change, CancellationToken cancellationToken)
    {
        // Helm records a revision before it changes any of the release's objects.
        if (IsFromHelm && change.Address.IsSecret && SecretMasker.IsHelmRelease(change.After ?? change.Before))
            _helmRevision = change.Before is null ? change.Path : KeepRevisionOfRelease(change.Path);
        change = Mark(change);
        try
        {
            var position = await saved.AddAsync(change, cancellationToken);
            findings?.Set(position, change);
            return position;
        }
        catch (OrchestratorClientException error)
        {
            throw new KubernetesRefusalException(
                $"{change} was not changed, because its original state could not be saved for 'rollback: auto': {error.Message}")
            {
                Loss = $"Cavra could not save everything: {error.Message}",
            };
        }
    }

    internal Task ReplaceAsync(long position, ObjectChange change, CancellationToken cancellationToken)
    {
        findings?.Set(position, Mark(change));
        return saved.ReplaceAsync(position, Mark(change), cancellationToken);
    }

    internal Task RemoveAsync(long position, CancellationToken cancellationToken)
    {
        findings?.Remove(position);
        return saved.RemoveAsync(position, cancellationToken);
    }

    /// <summary>An uninstall records no revision, so its changes must not count as those of an earlier call for another release.</summary>
    private string? KeepRevisionOfRelease(string path) =>
        _helmRevision?.StartsWith(path.TrimEnd([.. "0123456789"]), StringComparison.Ordinal) == true ? _helmRevision : null;

    private ObjectChange Mark(ObjectChange change)
    {
        var revision = IsFromHelm ? _helmRevision : null;
        return findings is null ? change : change with { IsOffered = true, HelmRevision = revision };
    }
}
