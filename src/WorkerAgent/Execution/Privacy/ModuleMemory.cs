using System.Formats.Tar;
using System.IO.Compression;
using Cavra.Actors.Runbooks.Clouds.Terraform;
using Cavra.Actors.WorkerAgent.Assignments;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Execution.Privacy;

/// <summary>Keeps a Terraform module's variables and plan off the disk, and its secret values out of the output of all its steps.</summary>
internal static class ModuleMemory
{
    /// <summary>Masks the secret values, and returns the mount that the run's steps share.</summary>
    /// <param name="ownerId">The step's user ID, or null for the current process's user.</param>
    internal static async Task<SandboxBindMount> PrepareAsync(StepExecution step, int? ownerId, CancellationToken cancellationToken)
    {
        var memory = MemoryFolder.Open(step.WorkFolder);

        // Only the step that plans gets the archive. The list is outside the mount, where no module can change it.
        var list = Path.Combine(memory, "secrets");
        if (step.Files.FirstOrDefault(file => file.Input.IsPiped) is { } archive)
            await File.WriteAllTextAsync(list, await ReadSecretsAsync(archive, cancellationToken), cancellationToken);
        if (File.Exists(list))
            step.Redactor.AddPrivateValues((await File.ReadAllLinesAsync(list, cancellationToken)).Where(line => line.Length > 0));

        var shared = Path.Combine(memory, "shared");
        WorkFolderManager.CreateFolder(shared, ownerId);
        return new(shared, TerraformSteps.MemoryDirectory, IsWritable: true);
    }

    private static async Task<string> ReadSecretsAsync(StepInputFile archive, CancellationToken cancellationToken)
    {
        try
        {
            await using var reader = new TarReader(new GZipStream(archive.OpenContent(), CompressionMode.Decompress));
            var entry = await reader.GetNextEntryAsync(copyData: false, cancellationToken);
            if (entry is not { Name: TerraformSteps.SecretsEntry, DataStream: { } content })
                return "";
            if (entry.Length > TerraformSteps.MaxSecretsBytes)
                throw new IOException("the module's secret values are too large to mask");
            using var text = new StreamReader(content);
            return await text.ReadToEndAsync(cancellationToken);
        }
        catch (Exception error) when (error is InvalidDataException or FormatException or NotSupportedException)
        {
            throw new IOException("the module's archive cannot be read", error);
        }
    }
}
