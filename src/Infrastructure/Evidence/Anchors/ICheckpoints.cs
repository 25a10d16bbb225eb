namespace Cavra.Actors.Evidence.Anchors;

/// <summary>Signs heads of chains and anchors them in the append-only file.</summary>
public interface ICheckpoints
{
    /// <summary>Name of the file that this process writes.</summary>
    string FileName { get; }

    /// <summary>
    /// A checkpoint of one session's head, on the disk when the task ends; in a line of its own, so that it can be shown to the session's tenant.
    /// </summary>
    /// <exception cref="IOException">The anchor file cannot be written.</exception>
    /// <exception cref="Signing.EvidenceSigningException">Vault did not sign the checkpoint.</exception>
    Task<AnchorLine> Checkpoint(AnchoredHead head, CancellationToken cancellationToken);
}
