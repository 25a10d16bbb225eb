using System.Net;

namespace Cavra.Actors.CommandAnalysis.Network;

/// <summary>Reduces the spellings of a host name or address that network clients accept to one. It resolves no names.</summary>
internal static class HostNameNormalizer
{
    private const int FullwidthOffset = 0xFEE0;

    /// <summary>Returns, for example, <c>192.0.2.1</c> for <c>0xC0000201</c>, <c>192.0.513</c> and <c>[::ffff:c000:201]</c>.</summary>
    public static string Normalize(string host)
    {
        host = host.Trim('[', ']');
        // In an IPv6 address, a percent sign starts the zone.
        host = host.Contains(':', StringComparison.Ordinal) ? host.Split('%')[0] : Uri.UnescapeDataString(host);
        host = string.Concat(host.Select(MapToAscii)).TrimEnd('.').ToLowerInvariant();
        return !IPAddress.TryParse(host, out var address) ? host : (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString();
    }

    /// <summary>Applies the mappings of international domain names that turn a character into ASCII or remove it.</summary>
    private static string MapToAscii(char c) => c switch
    {
        <= '\u007f' => c.ToString(),
        '\u3002' or '\uff61' => ".",
        >= '\uff01' and <= '\uff5e' => ((char)(c - FullwidthOffset)).ToString(),
        _ when char.IsNumber(c) => char.GetNumericValue(c).ToString(CultureInfo.InvariantCulture),
        _ => char.GetUnicodeCategory(c) == UnicodeCategory.Format ? "" : c.ToString(),
    };
}
