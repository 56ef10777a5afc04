#!/usr/bin/env node
import '../../../bin/sluice-history.js';
