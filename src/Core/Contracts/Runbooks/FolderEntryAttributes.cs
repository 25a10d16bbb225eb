namespace Cavra.Actors.Runbooks;

/// <summary>The extended attributes in the tar archives that carry a wrapped command's files to a worker and back.</summary>
public static class FolderEntryAttributes
{
    /// <summary>The size of a placeholder: a sparse file of zeros, from which a program learns what its destination already has.</summary>
    public const string PlaceholderSize = "GNU.sparse.realsize";

    /// <summary>Marks a sent file that the command has removed.</summary>
    public const string Removed = "CAVRA.removed";
}
