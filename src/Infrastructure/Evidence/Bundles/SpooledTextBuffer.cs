namespace Cavra.Actors.Evidence.Bundles;

/// <summary>Collects text in memory, and moves it to a temporary file whenever it exceeds a limit.</summary>
public sealed class SpooledTextBuffer(int maxCharactersInMemory) : IAsyncDisposable
{
    private FileStream? _file;

    /// <summary>The text that is still in memory. Append to it, and then call <see cref="SpoolIfFullAsync"/>.</summary>
    public StringBuilder Pending { get; } = new();

    /// <summary>Moves the pending text to the temporary file if it exceeds the limit.</summary>
    /// <exception cref="IOException">The temporary file cannot be written.</exception>
    public Task SpoolIfFullAsync(CancellationToken cancellationToken) =>
        Pending.Length > maxCharactersInMemory ? MovePendingAsync(_file ??= UnlinkedTempFile.Create(), cancellationToken) : Task.CompletedTask;

    /// <summary>Writes all the text as UTF-8. Call it only once.</summary>
    public async Task WriteToAsync(Stream destination, CancellationToken cancellationToken)
    {
        if (_file is not null)
        {
            _file.Position = 0;
            await _file.CopyToAsync(destination, cancellationToken);
        }

        await MovePendingAsync(destination, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _file?.DisposeAsync() ?? ValueTask.CompletedTask;

    private async Task MovePendingAsync(Stream destination, CancellationToken cancellationToken)
    {
        await destination.WriteAsync(Encoding.UTF8.GetBytes(Pending.ToString()), cancellationToken);
        Pending.Clear();
    }
}
