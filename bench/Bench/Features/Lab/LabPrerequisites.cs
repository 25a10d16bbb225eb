using Cavra.Actors.Bench.Features.Clients;
using Cavra.Actors.Bench.Scenarios;
using Cavra.Actors.Testing.Clouds;
using Cavra.Actors.Testing.Facts;
using Cavra.Actors.Testing.Kubernetes;

namespace Cavra.Actors.Bench.Features.Lab;

/// <summary>Checks what a row needs from the machine.</summary>
internal static class LabPrerequisites
{
    internal const string GnuTime = "/usr/bin/time";

    /// <summary>Returns what is missing, or null.</summary>
    internal static string? FindMissing(FeatureRow row)
    {
        if (row.Feature.MeasuresMemory && !File.Exists(GnuTime))
            return "GNU time, from the package time";
        if (row.Interface.Name is "console" && ConsoleClient.Chromium is null)
            return "Chromium";

        return row.Feature.Target switch
        {
            LabTarget.Host => BenchPrerequisites.MissingForSshHosts,
            LabTarget.MariaDb when TestPrograms.Find("mariadbd") is null => "MariaDB",
            LabTarget.Cloud when CloudTools.Missing is { } missing => missing,
            LabTarget.Kubernetes when KubernetesPrograms.Folder is null => "Kubernetes, which ./cavra test --slow installs",
            _ => row.Feature.MissingPrerequisite,
        };
    }
}
