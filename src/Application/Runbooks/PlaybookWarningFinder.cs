using System.Formats.Tar;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors.Ansible;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Runbooks;

/// <summary>Warns about playbooks that the worker would refuse to run in waves. Folders that are stored in parts are not read.</summary>
public static class PlaybookWarningFinder
{
    private const int MaxSteps = 20;

    public static async Task<List<string>> FindAsync(IInputFileStore files, TenantId tenant, RunbookDocument document, CancellationToken token)
    {
        if (!document.CanonicalJson.Contains("\"ansible\"", StringComparison.Ordinal)) return [];
        if (RunbookLoader.LoadStored(document.CanonicalJson).Runbook is not { } runbook) return [];
        var steps = runbook.EnumerateAllSteps().Select(s => s.Step).Where(s => s.Folder?.Sha256 is not null && RunOnceScanner.MayRunInWaves(s));
        return await ScanAsync(files, tenant, steps.Select(s => (s.Name, s.Command, s.Folder!.Sha256!, s.Folder.Size)), token);
    }

    public static Task<List<string>> FindAsync(IInputFileStore files, TenantId tenant, SessionPlan plan, CancellationToken token)
    {
        var steps = plan.Steps
            .Where(s => RunOnceScanner.RunsInWaves(s) && StepFolder.FindArchive(s) is not null)
            .Select(s => (s.Name, s.Command, StepFolder.FindArchive(s)!.Sha256, StepFolder.FindArchive(s)!.Size));
        return ScanAsync(files, tenant, steps, token);
    }

    private static async Task<List<string>> ScanAsync(
        IInputFileStore files, TenantId tenant, IEnumerable<(string Name, StepCommand Command, string Sha256, long Size)> steps,
        CancellationToken token)
    {
        var warnings = new List<string>();
        foreach (var folder in steps.Where(s => s.Size <= InputFile.MaxBytes).Take(MaxSteps).GroupBy(s => s.Sha256, StringComparer.Ordinal))
        {
            if (await files.LoadContentAsync(tenant, folder.Key, token) is not { } archive) continue;
            var texts = ReadYamlFiles(archive);
            warnings.AddRange(folder.Select(s => RunOnceScanner.FindWarning(s.Name, s.Command.Argv, texts)).OfType<string>());
        }

        return warnings;
    }

    private static Dictionary<string, string> ReadYamlFiles(byte[] archive)
    {
        var texts = new Dictionary<string, string>(StringComparer.Ordinal);
        try
        {
            using var reader = new TarReader(new MemoryStream(archive));
            while (reader.GetNextEntry() is { } entry)
            {
                if (entry.DataStream is null || Path.GetExtension(entry.Name) is not (".yml" or ".yaml")) continue;
                using var text = new StreamReader(entry.DataStream, leaveOpen: true);
                texts[entry.Name] = text.ReadToEnd();
            }
        }
        catch (Exception error) when (error is InvalidDataException or IOException or FormatException or NotSupportedException or OverflowException)
        {
            // The worker reports an unreadable archive.
        }

        return texts;
    }
}
