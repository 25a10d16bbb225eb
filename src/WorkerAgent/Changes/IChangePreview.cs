namespace Cavra.Actors.WorkerAgent.Changes;

/// <summary>The changes that an automatic preview found. Its handler receives it again if it matches the approval.</summary>
internal interface IChangePreview
{
    /// <summary>Returns the texts other than the preview's output with which the same changes may have been approved.</summary>
    IEnumerable<string> FormatEquivalentTexts() => [];

    /// <summary>The part of the preview that was not known yet when it was approved, or null.</summary>
    string? LateText => null;

    /// <summary>Whether applying the change confirms this earlier preview, so that it need not be repeated.</summary>
    bool IsCached => false;

    /// <summary>Returns whether the target is already as the approved preview would leave it, and the command would leave it so.</summary>
    bool IsResultOf(IChangePreview approved) => false;
}
