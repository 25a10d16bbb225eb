namespace Cavra.Actors.WorkerAgent.ReversibleChanges;

/// <summary>The changes that an automatic preview found. Its handler receives it again if it matches the approval.</summary>
internal interface IChangePreview
{
    /// <summary>Returns the texts other than the preview's output with which the same changes may have been approved.</summary>
    IEnumerable<string> FormatEquivalentTexts() => [];
}
