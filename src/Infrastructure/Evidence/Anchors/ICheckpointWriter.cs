namespace Cavra.Actors.Evidence.Anchors;

/// <summary>Signs hash chain heads and appends them to the anchor file.</summary>
public interface ICheckpointWriter
{
    /// <summary>The name of the anchor file that this process writes.</summary>
    string FileName { get; }

    /// <summary>
    /// Writes a checkpoint for one session's chain head and completes when it is on disk. The checkpoint gets a separate line so that it
    /// can be shown to the session's tenant.
    /// </summary>
    /// <exception cref="IOException">The anchor file cannot be written.</exception>
    /// <exception cref="Signing.EvidenceSigningException">Vault did not sign the checkpoint.</exception>
    Task<AnchorLine> WriteCheckpointAsync(AnchoredHead head, CancellationToken cancellationToken);
}
