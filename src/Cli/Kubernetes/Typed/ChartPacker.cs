using Cavra.Actors.Cli.Connection;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Kubernetes;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Kubernetes.Typed;

/// <summary>Lets the requester's own Helm pack a chart's directory, or fetch a chart with the requester's repositories and logins.</summary>
internal static class ChartPacker
{
    private static readonly string[] PackageOptions = ["--dependency-update"];

    private static readonly string[] PullOptions =
    [
        "--version", "--repo", "--devel", "--username", "--password", "--pass-credentials", "--ca-file", "--cert-file", "--key-file", "--verify",
        "--keyring", "--insecure-skip-tls-verify", "--plain-http",
    ];

    /// <summary>Returns the chart's archive, and removes from the command the options that only the fetch needs.</summary>
    internal static async Task<(string Name, byte[] Content)> PackAsync(ApiCommandContext call, KubeCall helm, string chart, TextEdits edits)
    {
        var isLocal = !helm.Has("--repo") && Directory.Exists(Path.Combine(call.Context.CurrentDirectory, chart));
        var folder = Directory.CreateTempSubdirectory("cavra-chart-");
        try
        {
            List<string> arguments = [isLocal ? "package" : "pull", chart, "--destination", folder.FullName];
            foreach (var option in helm.Options.Where(option => (isLocal ? PackageOptions : PullOptions).Contains(option.Name)))
            {
                arguments.Add(option.Value is null ? option.Name : $"{option.Name}={option.Value}");
                edits.Remove(option.Start, option.Last.End);
            }

            var (exitCode, _) = await LocalProgram.RunAsync(call, "helm", arguments);
            if (exitCode != 0 || folder.GetFiles("*.tgz") is not [var archive])
                throw CliFailureException.WithCode(ApiError.NoSuchFile, $"your Helm could not get the chart {chart}, so nothing was sent.");
            return archive.Length <= LocalFiles.MaxBytes
                ? (archive.Name, await File.ReadAllBytesAsync(archive.FullName, call.CancellationToken))
                : throw LocalFileArchive.CreateSizeError();
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
