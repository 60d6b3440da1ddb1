"""Looks at the cluster all the time: lag per pair of regions, and what the WAN box carries."""

import re
import threading
import time

EVERY = 0.5


class Sampler(threading.Thread):
    def __init__(self, backend, began):
        super().__init__(daemon=True)
        self.backend = backend
        self.began = began
        self.stop = threading.Event()
        self.samples = []  # {"at", "lag": {"sh<hk": entries that sh lacks of hk}, "bytes_out": {"sh>hk": bytes}}

    def run(self):
        while not self.stop.is_set():
            sample = {"at": time.monotonic() - self.began, "lag": {}, "bytes_out": {}}
            try:
                for line in self.backend.wan("status")["lines"]:
                    sample["bytes_out"][f"{line['from']}>{line['to']}"] = line["bytes_out"]
            except (OSError, ValueError):
                pass
            committed, applied = {}, {}
            for name, region in self.backend.regions.items():
                text = self.backend.answers(region["http"], "/metrics") or ""
                for of, shard, value in re.findall(rf'^homeport_region_stream_committed\{{region="{name}",stream="(\w+)/(\d+)"\}} (\S+)$',
                                                   text, re.M):
                    if of == name:
                        committed[of, shard] = float(value)
                for of, shard, value in re.findall(rf'^homeport_region_stream_applied\{{region="{name}",stream="(\w+)/(\d+)"\}} (\S+)$',
                                                   text, re.M):
                    if of != name:
                        applied[name, of, shard] = float(value)
            for (at, of, shard), value in applied.items():
                if (of, shard) in committed:
                    pair = f"{at}<{of}"
                    sample["lag"][pair] = sample["lag"].get(pair, 0) + max(0, committed[of, shard] - value)
            self.samples.append(sample)
            self.stop.wait(EVERY)


def quantile(buckets, share):
    """Of a histogram of Prometheus, [(upper bound, how many up to it)], by a straight line within a bucket."""
    total = buckets[-1][1] if buckets else 0
    lower, below = 0.0, 0
    for upper, count in buckets:
        if total and count >= share * total:
            return lower if upper == float("inf") else lower + (upper - lower) * (share * total - below) / max(1, count - below)
        lower, below = upper, count
    return None


def replication_ms(texts):
    """From the writing of an entry to its rows being in another region, {"sh<hk": [p50, p99]}, by {region: its /metrics}."""
    result = {}
    for name, text in texts.items():
        buckets = {}
        for labels, count in re.findall(r"^homeport_region_replication_seconds_bucket\{([^}]*)\} (\S+)$", text or "", re.M):
            label = dict(re.findall(r'(\w+)="([^"]*)"', labels))
            buckets.setdefault(label["from"], []).append((float(label["le"].replace("+Inf", "inf")), float(count)))
        for of, counts in buckets.items():
            if counts[-1][1]:
                result[f"{name}<{of}"] = [round(1000 * quantile(counts, share), 1) for share in (0.5, 0.99)]
    return result


def late(replicated_ms, wanted):
    """A sentence for each pair of regions, `wanted` {"sh<hk": ms}, whose median is above that, or is not known."""
    return [f"late: {pair.split('<')[0]} has an entry of {pair.split('<')[1]} after {replicated_ms.get(pair, ['?'])[0]} ms at the median, not {ms}"
            for pair, ms in wanted.items() if pair not in replicated_ms or replicated_ms[pair][0] > ms]


def catch_up(samples, region, since, mbit_per_s=100):
    """How a region that was away got what it lacked: entries, seconds, and the share it used of its lines, which carry `mbit_per_s`."""
    after = [s for s in samples if s["at"] >= since and s["bytes_out"]]

    def lacks(sample):
        mine = [entries for pair, entries in sample["lag"].items() if pair.startswith(region + "<")]
        return sum(mine) if mine else None

    most = max((lacks(s) or 0 for s in after), default=0)
    begin = next((s for s in after if lacks(s)), None)
    if begin is None:
        return {"entries": 0, "seconds": 0}
    end = next((s for s in after if s["at"] > begin["at"] and lacks(s) is not None and lacks(s) <= 0.02 * most), after[-1])
    seconds = max(end["at"] - begin["at"], EVERY)
    carried = {line: 8e-6 * (end["bytes_out"][line] - begin["bytes_out"][line]) / seconds
               for line in begin["bytes_out"] if line.endswith(">" + region)}
    share = sum(carried.values()) / (mbit_per_s * len(carried)) if carried else 0
    return {"entries": most, "seconds": round(seconds, 1), "entries_per_s": round(most / seconds), "share": round(share, 2),
            "mbit_per_s": {line: round(value, 2) for line, value in carried.items()}}
