using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Copying;

/// <summary>An upload whose content is on the server.</summary>
/// <param name="Item">The fields to copy to a request, or to an item of its <c>then</c>.</param>
internal sealed record PreparedUpload(string Id, string Description, CommandOfHandRequest Item)
{
    /// <summary>The content's hash, if the request is identified by it.</summary>
    internal string Sha256 { get; init; } = "";

    /// <summary>Discards the content before it expires. Call it only if no unfinished run needs it.</summary>
    internal Task ReleaseAsync(ApiCommandContext call) => new ChunkClient(call).DiscardAsync(ChunkClient.GetUploadPath(Id));
}
