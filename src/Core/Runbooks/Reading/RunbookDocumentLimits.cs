namespace Cavra.Actors.Runbooks.Reading;

/// <summary>Size limits that are enforced while a document is parsed, before validation.</summary>
internal static class RunbookDocumentLimits
{
    /// <summary>The maximum document size, in UTF-8 bytes.</summary>
    public const int MaxBytes = 256 * 1024;

    public const int MaxNestingDepth = 20;

    /// <summary>The maximum number of nodes after aliases are expanded.</summary>
    public const int MaxNodes = 20_000;

    /// <summary>The maximum number of problems reported for one document. A final entry states how many more were omitted.</summary>
    public const int MaxProblems = 50;
}
