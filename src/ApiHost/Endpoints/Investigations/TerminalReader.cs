using System.Security.Cryptography;
using Cavra.Actors.Wire;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations;

/// <summary>Identifies the terminal or script that sent a request. All of a caller's requests without the header count as one.</summary>
internal static class TerminalReader
{
    private const int DigestBytes = 12;

    internal static string Read(HttpContext context) => Convert.ToHexStringLower(
        SHA256.HashData(Encoding.UTF8.GetBytes(context.Request.Headers[CommandStreamNames.TerminalHeader].ToString())), 0, DigestBytes);
}
