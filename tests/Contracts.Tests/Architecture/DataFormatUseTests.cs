namespace Cavra.Actors.Contracts.Architecture;

/// <summary>A cluster runs one data format, so no feature may depend on it.</summary>
public sealed class DataFormatUseTests
{
    /// <summary>The code that reports the format, or admits a worker or a server by it.</summary>
    private static readonly string[] Users =
    [
        "CheckedServerCache", "ClusterEndpoints", "ProblemDetailsMiddleware", "ScriptFormatRules", "ServerVersionHandler", "UpgradeCheckCommand",
        "WorkerFormat",
    ];

    [Fact]
    public void SourceCode_OutsideStorageAndAdmission_NeverAsksForTheFormat()
    {
        var files = SourceTree.ListFiles("src").Where(file => !file.StartsWith("src/Infrastructure/Storage/", StringComparison.Ordinal)
            && !Users.Contains(Path.GetFileNameWithoutExtension(file)));

        SourceTree.FindOccurrences(files, ["FormatLevel."]).ShouldBeEmpty("Convert the stored data instead. See CONTRIBUTING.md.");
    }
}
