using System.Diagnostics;
using Cavra.Actors.ApiHost.Http;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;

namespace Cavra.Actors.ApiHost.Tests.Http;

public sealed class RequestTraceTests
{
    [Theory]
    [InlineData("/api/v1/agents/stop", true)]
    [InlineData("/api/v1/agents/resume", true)]
    [InlineData("/api/v1/agent/heartbeat", false)]
    [InlineData("/ws/agents/local-1", false)]
    public void EnrichCurrentSpan_AgentRoute_DropsOnlyWorkerSpans(string route, bool isRecorded)
    {
        var context = new DefaultHttpContext { Request = { Path = route } };
        context.SetEndpoint(new RouteEndpoint(_ => Task.CompletedTask, RoutePatternFactory.Parse(route), 0, null, null));
        Activity.Current = null;
        using var span = new Activity("request");
        span.Start().ActivityTraceFlags = ActivityTraceFlags.Recorded;

        RequestTrace.EnrichCurrentSpan(context);

        span.Recorded.ShouldBe(isRecorded);
    }
}
