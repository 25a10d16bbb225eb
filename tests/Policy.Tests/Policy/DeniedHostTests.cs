using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy;

/// <summary>On hosts, <c>denied_hosts</c> applies to the addresses in a command. These tests only analyze; they run nothing.</summary>
public sealed class DeniedHostTests
{
    [Theory]
    [InlineData("curl -s http://169.254.169.254/latest/")]
    [InlineData("curl 169.254.169.254:80")]
    [InlineData("curl HTTP://Metadata.Google.Internal./x")]
    [InlineData("curl -H 'Metadata-Flavor: Google' metadata/x")]
    [InlineData("curl http://2852039166/")]
    [InlineData("curl http://0xA9FEA9FE/")]
    [InlineData("curl http://0251.0376.0251.0376/")]
    [InlineData("curl http://169.254.43518/")]
    [InlineData("curl http://169.0xfe.169.%32%35%34/")]
    [InlineData("curl 'http://１６９。254.169.254/'")]
    [InlineData("curl -g 'http://[::ffff:a9fe:a9fe]/'")]
    [InlineData("curl -g 'http://[FD00:0EC2:0::254%25eth0]:80/'")]
    [InlineData("curl http:/169.254.169.254/")]
    [InlineData("curl http://user:pw@169.254.169.254/")]
    [InlineData("curl 'http://169.254.169.{1,254}/'")]
    [InlineData("curl 'http://169.254.169.[250-255]/'")]
    [InlineData("curl --url=http://169.254.169.254/")]
    [InlineData("curl --resolve web:80:192.0.2.1,169.254.169.254 http://web/")]
    [InlineData("curl --resolve 'web:80:[fd00:ec2::254]' http://web/")]
    [InlineData("curl --connect-to ::169.254.169.254: http://web/")]
    [InlineData("curl -sx169.254.169.254:80 http://web/")]
    [InlineData("curl --socks5 169.254.169.254 http://web/")]
    [InlineData("http_proxy=http://169.254.169.254:80 curl http://web/")]
    [InlineData("p=169.254.169.254; export ALL_PROXY=$p; curl http://web/")]
    [InlineData("env http_proxy=169.254.169.254:80 wget http://web/")]
    [InlineData("wget -e http_proxy=http://169.254.169.254/ http://web/")]
    [InlineData("etcdctl --endpoints=169.254.169.254:80 endpoint health")]
    [InlineData("xmllint http://169.254.169.254/latest")]
    [InlineData("wget -qO- 169.254.169.254/latest")]
    [InlineData("nc -w 1 169.254.169.254 80")]
    [InlineData("nc fd00:ec2::254 80")]
    [InlineData("socat - TCP:169.254.169.254:80,crlf")]
    [InlineData("openssl s_client -connect metadata:443")]
    [InlineData("ssh -L 8080:169.254.169.254:80 web true")]
    [InlineData("redis-cli -h 169.254.169.254 -p 80 ping")]
    [InlineData("kubectl --server=http://169.254.169.254 get pods")]
    [InlineData("git ls-remote http://169.254.169.254/x")]
    [InlineData("/opt/tool --endpoint=http://169.254.169.254/")]
    [InlineData("a=169.254; for b in 1.1 169.254; do curl \"http://$a.$b/$path\"; done")]
    [InlineData("curl \"${URL:-http://metadata/}\"")]
    [InlineData("sudo timeout 5 curl http://169.254.169.254/")]
    [InlineData("docker exec web sh -c 'wget -O - http://169.254.169.254/'")]
    [InlineData("#!/bin/bash\nexec 3<>/dev/tcp/169.254.169.254/80")]
    public void Evaluate_CommandOnHostNamesDeniedHost_IsDeniedEvenInDev(string script) =>
        Evaluate(script, EnvironmentProfile.DevFlex).Rules.ShouldContain(rule => rule.Id == DeniedHostChecker.RuleId);

    [Theory]
    [InlineData("curl -s http://localhost:8080/metadata?from=169.254.169.254")]
    [InlineData("curl -sH 'Host: metadata' -A metadata --noproxy 169.254.169.254 http://metadata.example.com/")]
    [InlineData("curl \"http://$host/metadata\" \"$url/metadata\"")]
    [InlineData("grep http://169.254.169.254/ /var/log/app.log")]
    [InlineData("sudo grep http://169.254.169.254/ /var/log/app.log")]
    [InlineData("ip route get 169.254.169.254")]
    [InlineData("psql -d metadata -c 'select 1'")]
    [InlineData("kubectl -n metadata get pods metadata")]
    [InlineData("ssh web ls metadata")]
    public void Evaluate_DeniedHostIsOnlyText_IsNotDenied(string script) =>
        Evaluate(script, EnvironmentProfile.DevFlex).Verdict.ShouldNotBe(Verdict.Deny);

    [Theory]
    [InlineData("curl -s http://localhost:8080/health")]
    [InlineData("curl -X POST http://localhost:8080/reload")]
    public void Evaluate_RequestOnProdHost_NeedsNoNetworkList(string script) =>
        Evaluate(script, EnvironmentProfile.ProdStandard).Verdict.ShouldBe(Verdict.Allow);

    private static PolicyDecision Evaluate(string script, EnvironmentProfile profile) => PolicyEvaluator.Evaluate(
        new() { Profile = profile, Command = new() { Argv = [script], Shell = true }, IsOnHosts = true }, PolicyData.Default);
}
