using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Hosts;

/// <summary>The files whose content no diff of a step shows, even if everyone on the host can read them.</summary>
internal sealed class StepCredentialFiles(PlannedStep step)
{
    private readonly CredentialFileDetector _detector = new(step.CredentialProtection?.Patterns ?? []);

    internal bool Contains(string path) => _detector.IsCredentialFile(path);

    internal HostFile Hide(string path, HostFile file) =>
        file.Kind == HostFileKind.File && Contains(path) ? file with { Privacy = ContentPrivacy.Private } : file;
}
