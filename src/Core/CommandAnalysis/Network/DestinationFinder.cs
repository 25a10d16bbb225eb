using System.Collections.Frozen;

namespace Cavra.Actors.CommandAnalysis.Network;

/// <summary>
/// Finds the hosts that a command names as destinations, for the policy's <c>denied_hosts</c>. The result can contain words that are no
/// hosts, and lacks those that only a configuration file, a redirect or DNS supplies.
/// </summary>
internal static class DestinationFinder
{
    private static readonly string[] ProxyVariables = ["http_proxy", "https_proxy", "all_proxy", "HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY"];

    private static readonly FrozenDictionary<string, ClientSyntax> Clients = new (string Names, ClientSyntax Syntax)[]
    {
        ("curl", new(int.MaxValue, "x", "A b c C d D e E F H K m o r T u U w X z --cacert --cert --cookie --data --data-binary --data-raw "
            + "--data-urlencode --form --header --json --key --noproxy --output --referer --upload-file --user --user-agent --write-out")),
        ("wget", new(int.MaxValue, "e", "a i o O P U --directory-prefix --header --output-document --output-file --post-data --user-agent")),
        ("nc ncat netcat socat telnet nmap http https lynx links w3m ftp", new(int.MaxValue, "x")),
        ("ping ping6 traceroute traceroute6 tracepath mtr fping arping ssh-keyscan ntpdate showmount rpcinfo", new(int.MaxValue)),
        ("openssl", new(int.MaxValue, "", "-in -out -key -cert -CAfile -servername -subj") { HasClusters = false }),
        ("ssh sftp", new(1, "J L R W", "b c D E F i l m o p P S")),
        ("psql pg_dump pg_isready", new(0, "h --host") { Variables = ["PGHOST", "PGHOSTADDR"] }),
        ("mysql mariadb mysqladmin mysqldump", new(0, "h --host", "p") { Variables = ["MYSQL_HOST"] }),
        ("redis-cli mongosh", new(0, "h --host")),
        ("kubectl oc", new(0, "s --server", "n l o c")),
        ("git docker podman helm xmllint", new(0)),
        ("etcdctl amtool consul", new(0, "--endpoints --alertmanager.url -http-addr") { HasClusters = false }),
    }.SelectMany(row => row.Names.Split(' ').Select(name => KeyValuePair.Create(name, row.Syntax))).ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>Returns the hosts in the format of <see cref="HostNameNormalizer"/>.</summary>
    /// <param name="isReadOnly">Whether the call only reads. Unless the program is a known client, a URL is then mere text.</param>
    /// <param name="getValues">Returns the known values of an environment variable.</param>
    public static IReadOnlyList<string> FindDestinations(
        string program, IReadOnlyList<ShellWord> arguments, bool isReadOnly, Func<string, IEnumerable<string>> getValues)
    {
        var addresses = Clients.TryGetValue(program, out var client)
            ? FindClientAddresses(client, arguments)
                .Concat(ProxyVariables.Concat(client.Variables).SelectMany(getValues).Select(value => new ShellWord(value)))
            : program is "dig" ? arguments.Where(word => word.Text.StartsWith('@'))
            // The command that a wrapper starts is analyzed separately.
            : isReadOnly || program is "find" or "export" || WrapperCommandSyntax.FindByProgram(program) is not null ? []
            : arguments.Where(word => DestinationParser.IsUrl(word.Text));
        return [.. addresses.SelectMany(DestinationParser.FindHosts).Distinct(StringComparer.Ordinal)];
    }

    /// <summary>Returns the host that bash connects to when it opens the file.</summary>
    public static IReadOnlyList<string> FindRedirectDestinations(ShellWord file) =>
        file.Text.Split('/') is ["", "dev", "tcp" or "udp", var host, ..] ? [HostNameNormalizer.Normalize(host)] : [];

    private static IEnumerable<ShellWord> FindClientAddresses(ClientSyntax client, IReadOnlyList<ShellWord> arguments)
    {
        var operands = 0;
        for (var i = 0; i < arguments.Count; i++)
        {
            var word = arguments[i];
            if (word.Text is not ['-', _, ..])
            {
                if (operands++ < client.HostOperands || DestinationParser.IsUrl(word.Text))
                    yield return word;
                continue;
            }

            var (name, attached) = client.SplitOption(word.Text);
            var value = attached is not null ? word with { Text = attached }
                : client.TakesValue(name) && ++i < arguments.Count ? arguments[i]
                : new ShellWord("");
            if (client.IsAddressOption(name) || (!client.TakesValue(name) && (client.HostOperands > 1 || DestinationParser.IsUrl(value.Text))))
                yield return value;
        }
    }

    /// <param name="HostOperands">How many of the first operands can be addresses. If all can, so can the value of an unlisted option.</param>
    /// <param name="AddressOptions">The options whose value is an address. A short option is a letter without its dash.</param>
    /// <param name="TextOptions">The options whose value is never an address.</param>
    private sealed record ClientSyntax(int HostOperands, string AddressOptions = "", string TextOptions = "")
    {
        private readonly string[] _addressOptions = AddressOptions.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        private readonly string[] _textOptions = TextOptions.Split(' ', StringSplitOptions.RemoveEmptyEntries);

        /// <summary>The environment variables that select the server.</summary>
        public string[] Variables { get; init; } = [];

        /// <summary>Whether one word can hold several short options.</summary>
        public bool HasClusters { get; init; } = true;

        public bool IsAddressOption(string name) => _addressOptions.Contains(name);

        public bool TakesValue(string name) => IsAddressOption(name) || _textOptions.Contains(name);

        /// <summary>Returns the name of the option that may have a value, and the value if it is in the same word.</summary>
        public (string Name, string? Value) SplitOption(string word)
        {
            if (word[1] == '-' || !HasClusters)
                return word.Split('=', 2) is [var name, var value] ? (name, value) : (word, null);
            for (var i = 1; i < word.Length; i++)
            {
                if (TakesValue(word[i].ToString()))
                    return (word[i].ToString(), i + 1 < word.Length ? word[(i + 1)..] : null);
            }

            return (word, null);
        }
    }
}
