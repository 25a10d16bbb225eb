namespace Cavra.Actors.CommandAnalysis.Reading.Rows;

/// <summary>The read-only syntax of programs that display network state or query other machines.</summary>
internal static class NetworkCommandSyntaxTable
{
    private const string IpAddressOperands = "addr,address,a,addr show ...,address show ...,a show ...,a s ...,addr list ...,address list ...";
    private const string IpRouteOperands = ",route,r,route show ...,r show ...,route list ...,r list ...,route get ...,r get ...";
    private const string IpOtherOperands = ",link,l,link show ...,link list ...,neigh,n,neigh show ...,neighbour,rule,rule show ...,rule list "
        + "...,netns,netns list,maddr,maddr show ...,tunnel,tunnel show ...,-V";

    public static (string Names, ReadOnlyCommandSyntax Command)[] All { get; } =
    [
        ("dig nslookup host traceroute traceroute6 tracepath", new("*")),
        // Exclude `-K`, which closes connections, and `-D`, which writes a file.
        ("ss", new("hHOrnoaleimpTsEZzbMBtudwxS460V =fAFN --no-header --oneline --resolve --numeric --options --all --listening --extended "
            + "--memory --processes --threads --info --summary --tos --cgroup --events --context --contexts --net= --bpf --ipv4 --ipv6 --tcp "
            + "--udp --mptcp --dccp --raw --unix --sctp --vsock --xdp --packet --family= --query= --socket= --filter=")),
        ("ip", new("46sdojpr --brief --json --details --statistics --resolve --pretty --color? -br -brief -c -color -json -details -stats -o -s "
            + "-d -j -4 -6",
            IpAddressOperands + IpRouteOperands + IpOtherOperands)),
        ("ifconfig", new("asv", ",*")),
        ("route", new("neFC46v", "")),
        ("arp", new("naev =iHt", ",*")),
        ("ethtool", new("iSkaglmTPcnxu --driver --statistics --show-features --show-ring --show-coalesce --show-channels", "*")),
        ("iptables ip6tables", new("nvLSx =t --list --list-rules --numeric --verbose --line-numbers --exact --table=", Requires: "L S --list "
            + "--list-rules")),
        // nft joins its operands and parses them as a script.
        ("nft", new("nasyj", "list ...", ExtraCheck: read => read.Operands.TrueForAll(o => o.Text.AsSpan().IndexOfAny(';', '\n') < 0))),
        ("ping ping6", new("n46qDOARL =cWwsiItM", Requires: "c")),
        ("nc", new("zvnu46 =w", Requires: "z")),
        ("curl", new(CurlRequestAnalyzer.BodylessOptions, ExtraCheck: CurlRequestAnalyzer.IsReadOnlyRequest)),
        ("chronyc", new("nc =h", "tracking,sources ...,sourcestats ...,activity,ntpdata ...,serverstats")),
        ("ntpq", new("pn46", Requires: "p")),
        ("nginx", new("tTqvV =cp", "", Requires: "t T v V")),
        ("apachectl apache2ctl httpd",
            new("tvVSM", ",configtest,status,fullstatus", ExtraCheck: read => read.Options.Count + read.Operands.Count > 0)),
        ("haproxy", new("cvV =f", "", Requires: "c v")),
    ];
}
