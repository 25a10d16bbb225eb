using Cavra.Actors.WorkerAgent.Assignments;
using Cavra.Actors.WorkerAgent.Sandbox;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>
/// Holds one command's copy of the step's folder. It is in the assignment's files folder, so the assignment's cleanup also removes it
/// after a crash or a failed deletion.
/// </summary>
internal sealed class ScratchDirectory : IDisposable
{
    private string? _path;

    /// <summary>The directory on the worker, or null if the command has none.</summary>
    internal string? Location => _path;

    /// <summary>Creates the directory and returns its mount.</summary>
    /// <param name="ownerId">The step's user ID, or null for the current process's user.</param>
    internal SandboxBindMount CreateMount(StepExecution step, string target, int? ownerId)
    {
        var parent = step.FilesFolder ?? Path.GetDirectoryName(step.Files[0].SourcePath)!;
        WorkFolderManager.CreateFolder(parent);
        _path = Path.Combine(parent, $"copy-{Guid.NewGuid():N}");
        WorkFolderManager.CreateFolder(_path, ownerId);
        return new(_path, target, IsWritable: true);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        try
        {
            if (_path is not null)
                WorkFolderManager.DeleteRecursively(_path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The directory is removed with the assignment's other files.
        }
    }
}
