namespace Cavra.Actors.Wire;

/// <summary>The headers with which every API response identifies the server's release.</summary>
public static class ServerVersionHeaders
{
    /// <summary>The server's version, such as <c>1.4.0</c>.</summary>
    public const string Version = "Cavra-Version";

    /// <summary>The number of the server's data format. Releases with the same format work together.</summary>
    public const string Format = "Cavra-Format";
}
