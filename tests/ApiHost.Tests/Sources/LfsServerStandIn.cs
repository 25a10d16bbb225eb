using System.Collections.Concurrent;
using System.Security.Cryptography;
using Cavra.Actors.Testing.Git;
using Microsoft.AspNetCore.Http;

namespace Cavra.Actors.ApiHost.Tests.Sources;

/// <summary>
/// A stand-in for the Git LFS server of a hosting provider, with one object. Downloads redirect to a storage server, as they do on
/// GitLab.
/// </summary>
internal sealed class LfsServerStandIn(GitServer git)
{
    private const string DownloadToken = "Bearer download";
    private const string Content = "the real content";

    public static string Pointer => $"version https://git-lfs.github.com/spec/v1\noid sha256:{ObjectId}\nsize {Content.Length}\n";

    /// <summary>What the storage server sends.</summary>
    public string ServedContent { get; set; } = Content;

    public string StorageOrigin { get; set; } = git.SecondOrigin;

    /// <summary>The <c>Authorization</c> header that batch requests need, or null for none.</summary>
    public string? RequiredAuthorization { get; set; }

    /// <summary>The <c>Authorization</c> header of each request to the storage server.</summary>
    public ConcurrentQueue<string> StorageAuthorizations { get; } = new();

    private static string ObjectId => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Content)));

    public async Task<bool> HandleRequestAsync(HttpContext context)
    {
        var (path, authorization) = (context.Request.Path.Value!, context.Request.Headers.Authorization.ToString());
        if (path == "/storage")
        {
            StorageAuthorizations.Enqueue(authorization);
            await context.Response.WriteAsync(ServedContent);
        }
        else if (path == "/download" && authorization == DownloadToken) context.Response.Redirect(StorageOrigin + "/storage");
        else if (!path.EndsWith(".git/info/lfs/objects/batch", StringComparison.Ordinal)) return false;
        else if (RequiredAuthorization is not null && authorization != RequiredAuthorization) context.Response.StatusCode = 401;
        else
        {
            var download = new { href = $"https://{context.Request.Host}/download", header = new Dictionary<string, string> { ["Authorization"] = DownloadToken } };
            context.Response.ContentType = "application/vnd.git-lfs+json";
            await context.Response.WriteAsync(
                JsonSerializer.Serialize(new { objects = new[] { new { oid = ObjectId, size = Content.Length, actions = new { download } } } }));
        }

        return true;
    }
}
